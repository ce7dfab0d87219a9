mode: parts
stream: {servers: 3}
mint: {attribution: strict}
victorialogs: {url: "http://victoria-logs.monitoring:9428"}
