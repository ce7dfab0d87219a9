authEnabled: true
