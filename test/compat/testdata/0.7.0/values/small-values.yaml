# One process on a cluster with one control-plane node, without Cozystack, Flux and cert-manager.
mode: all
victorialogs: {url: "http://victoria-logs.logs:9428"}
ingest: {source: files}
