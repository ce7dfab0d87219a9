# Vector: reads the event hub "audit" through its Kafka endpoint, and posts each message undecoded.
secret:
  source: {type: directory, path: /etc/shipper/source, remove_trailing_whitespace: true}
sources:
  audit:
    type: kafka
    bootstrap_servers: "SECRET[source.server]"
    topics: [audit]
    group_id: mintlog
    auto_offset_reset: earliest
    session_timeout_ms: 30000
    tls: {enabled: true}
    sasl:
      enabled: true
      mechanism: PLAIN
      username: "SECRET[source.username]" # not inline: Vector versions differ in how they read a dollar sign
      password: "SECRET[source.password]"
sinks:
  mintlog:
    type: http
    inputs: [audit]
    uri: https://mintlog-ingest.mintlog.svc:9443/audit/aks
    encoding: {codec: json}
    compression: gzip
    batch: {max_bytes: 4000000}
    acknowledgements: {enabled: true}
    # By default Vector drops a batch on 401 and 404, for which mintlog records no gap. This list replaces the default one.
    retry_strategy: {type: custom, status_codes: [401, 404, 408, 429, 500, 502, 503, 504]}
    tls:
      ca_file: /etc/shipper/server/ca.crt
      crt_file: /etc/shipper/client/tls.crt
      key_file: /etc/shipper/client/tls.key
