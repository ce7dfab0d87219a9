users: {app: {}, Report.Reader: {}, Bob.Smith: {}, bob-smith: {}, "a b": {}, postgres: {}}
accounts: [{name: app}, {name: eve, login: Eve}]
rootPassword: hunter2
