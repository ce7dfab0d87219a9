# Logins and their attributes. Request passwords with "kubectl credentials mint".
users: {}
#  web: {}
#  Report.Reader: {createrole: false, bypassrls: true, replication: false}

# Members of the group roles <database>_admin and <database>_readonly. The chart does not create databases or grant
# privileges to these roles.
databases: {}
#  shop: {roles: {admin: [web], readonly: [Report.Reader]}}
