# Vector: reads the objects that Firehose writes to S3 (stack.yaml), and posts each one undecoded.
secret:
  source: {type: directory, path: /etc/shipper/source, remove_trailing_whitespace: true}
sources:
  audit:
    type: aws_s3
    region: "SECRET[source.region]"
    compression: gzip # CloudWatch compresses, and neither the object's name nor its headers say so
    sqs:
      queue_url: "SECRET[source.queue]"
      delete_failed_message: false
sinks:
  mintlog:
    type: http
    inputs: [audit]
    uri: https://mintlog-ingest.mintlog.svc:9443/audit/eks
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
