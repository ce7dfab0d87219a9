# Logins and their attributes. Request passwords with "kubectl credentials mint".
users: {}
#  app: {}
#  Report.Reader: {readonly: true}

# The SHA-256 of each user's password, which mintlog supplies through the HelmRelease's valuesFrom. Cozystack does not let
# tenants set values whose names begin with "_".
_passwordHashes: {}
