apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata:
  name: {{ .Release.Name }}
spec:
  instances: 2
  storage: {size: 10Gi}
  enableSuperuserAccess: true # for the hook Jobs
  bootstrap:
    # CloudNativePG resets the owner's password whenever a primary starts. The default owner is "app".
    initdb:
      database: app
      owner: bootstrap_owner
      postInitApplicationSQL: # CloudNativePG 1.31 revokes CONNECT from PUBLIC. Every user is a member of this role.
        - CREATE ROLE "cozystack:managed" NOLOGIN
        - GRANT CONNECT ON DATABASE app TO "cozystack:managed"
  managed:
    roles:
      - {name: "cozystack:managed", ensure: present, login: false, superuser: false}
      {{- $reserved := list "postgres" "streaming_replica" "bootstrap_owner" }}
      {{- $memberships := dict }}
      {{- range $database, $settings := .Values.databases }}
      {{- range $level := list "admin" "readonly" }}
      {{- $group := printf "%s_%s" $database $level }}
      {{- $reserved = append $reserved $group }}
      {{- range dig "roles" $level list ($settings | default dict) }}
      {{- $_ := set $memberships . (append (get $memberships . | default list) $group) }}
      {{- end }}
      - {name: {{ $group | quote }}, ensure: present, login: false, inherit: false}
      {{- end }}
      {{- end }}
      {{- range $name, $user := .Values.users }}
      {{- if not (regexMatch "^[-._a-zA-Z0-9]+$" $name) }}
      {{- fail (printf "the user %q has characters other than letters, digits, '-', '.' and '_'" $name) }}
      {{- else if has $name $reserved }}
      {{- fail (printf "the user name %q is reserved" $name) }}
      {{- end }}
      - name: {{ $name | quote }}
        ensure: present
        login: true
        superuser: false
        createrole: {{ $user.createrole | default false }}
        bypassrls: {{ $user.bypassrls | default false }}
        replication: {{ $user.replication | default false }}
        inRoles: {{ prepend (get $memberships $name | default list) "cozystack:managed" | uniq | toJson }}
        passwordSecret: {name: {{ include "credentials.secretName" (list $.Release.Name $name) }}}
      {{- end }}
