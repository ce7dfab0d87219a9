# Separate components with the built-in stream.
mode: parts
victorialogs: {url: "http://victoria-logs.logs:9428"}
