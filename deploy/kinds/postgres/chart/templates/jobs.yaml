{{- /* Both hooks log in with the superuser Secret that CloudNativePG manages. */}}
{{- range $job := list
  (dict "name" "refuse-planted" "hook" "pre-upgrade")
  (dict "name" "lock-undeclared" "hook" "post-upgrade") }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $.Release.Name }}-{{ $job.name }}
  annotations:
    helm.sh/hook: {{ $job.hook }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 3
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      containers:
        - name: psql
          image: ghcr.io/cloudnative-pg/postgresql:17
          command: [sh, -c, 'printf %s "$SQL" | psql --no-psqlrc --quiet --set=ON_ERROR_STOP=1 --set=declared="$DECLARED"']
          env:
            - {name: DECLARED, value: {{ $.Values.users | default dict | keys | sortAlpha | toJson | quote }}}
            - {name: PGHOST, value: {{ $.Release.Name }}-rw}
            - {name: PGDATABASE, value: postgres}
            - name: PGUSER
              valueFrom: {secretKeyRef: {name: {{ $.Release.Name }}-superuser, key: username}}
            - name: PGPASSWORD
              valueFrom: {secretKeyRef: {name: {{ $.Release.Name }}-superuser, key: password}}
            - name: SQL
              value: |
                {{- $.Files.Get (printf "files/%s.sql" $job.name) | trim | nindent 16 }}
{{- end }}
