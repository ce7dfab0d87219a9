# Logins and their attributes. Request passwords with "kubectl credentials mint".
users: {}
#  app: {}
#  Report.Reader: {maxUserConnections: 50}
