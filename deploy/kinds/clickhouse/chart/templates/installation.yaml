apiVersion: clickhouse.altinity.com/v1
kind: ClickHouseInstallation
metadata:
  name: {{ .Release.Name }}
spec:
  taskID: {{ .Release.Revision | quote }}
  configuration:
    clusters:
      - name: main
        layout: {shardsCount: 1, replicasCount: 2}
    users:
      {{- range $name, $user := .Values.users }}
      {{- if not (regexMatch "^[a-zA-Z_][-_a-zA-Z0-9]*$" $name) }}
      {{- fail (printf "%q must be a valid XML element name to be a ClickHouse user" $name) }}
      {{- end }}
      {{- $hash := index $.Values._passwordHashes $name | toString }}
      {{- if not (regexMatch "^[0-9a-f]{64}$" $hash) }}
      {{- fail (printf "the user %q has no password hash: mintlog has not supplied it through spec.valuesFrom yet" $name) }}
      {{- end }}
      {{ $name }}/password_sha256_hex: {{ $hash | quote }}
      {{ $name }}/networks/ip: "::/0"
      {{ $name }}/profile: {{ ternary "readonly" "default" ($user.readonly | default false) }}
      {{ $name }}/quota: default
      {{- end }}
    profiles:
      readonly/readonly: 1
