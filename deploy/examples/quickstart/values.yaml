definitions: {postgres: true}
enrolledNamespaces: [tenant-demo]
victorialogs: {url: "http://victoria-logs.logs:9428"}
