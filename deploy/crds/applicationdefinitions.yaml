# ApplicationDefinition with the block spec.credentials, for clusters without Cozystack. Where Cozystack is installed
# its own definition has the rest, and needs only the property spec.credentials from here: without it the API server
# would prune the block.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: applicationdefinitions.cozystack.io
  # With it went every object of its kind, and with the applications every account Secret: Helm leaves it.
  annotations: {helm.sh/resource-policy: keep}
spec:
  group: cozystack.io
  names:
    kind: ApplicationDefinition
    listKind: ApplicationDefinitionList
    plural: applicationdefinitions
    singular: applicationdefinition
  scope: Cluster
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              required: [application, release]
              properties:
                application:
                  type: object
                  required: [kind, openAPISchema, plural, singular]
                  properties:
                    kind: {type: string}
                    openAPISchema:
                      type: string
                      description: The JSON schema of the application's values, as a string.
                    plural: {type: string}
                    singular: {type: string}
                release:
                  type: object
                  required: [prefix]
                  properties:
                    chartRef:
                      type: object
                      required: [kind, name]
                      properties:
                        apiVersion: {type: string}
                        kind: {type: string}
                        name: {type: string}
                        namespace: {type: string}
                    labels:
                      type: object
                      additionalProperties: {type: string}
                    prefix:
                      type: string
                      pattern: '^[a-z0-9-]*$'
                secrets: &selectors
                  type: object
                  properties:
                    include: &list
                      type: array
                      items:
                        type: object
                        properties:
                          matchLabels:
                            type: object
                            additionalProperties: {type: string}
                          matchExpressions:
                            type: array
                            items:
                              type: object
                              required: [key, operator]
                              properties:
                                key: {type: string}
                                operator: {type: string}
                                values:
                                  type: array
                                  items: {type: string}
                          resourceNames:
                            type: array
                            items: {type: string}
                    exclude: *list
                services: *selectors
                ingresses: *selectors
                dashboard:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                credentials:
                  type: object
                  description: >-
                    Which accounts an application of this kind has, and how their passwords are stored. A block that
                    mintlog does not understand in full makes the kind unserved: the credentials API names the field.
                    "mintlog definitions check" says the same before the block is applied.
                  # A field that this version does not know is kept: mintlog then does not serve the kind, and says
                  # which field it is. Pruned, it would be a setting that silently does nothing.
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    format:
                      type: object
                      description: How a password is stored in the account Secret.
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        name:
                          type: string
                          description: >-
                            apr1 (htpasswd, nginx auth_basic), bcrypt, mysql-native (MariaDB), plaintext (for engines
                            that take nothing else), scram-sha-256 (PostgreSQL) or sha256 (ClickHouse). Of a webhook:
                            a name of its own, which the credential shows.
                        kind:
                          type: string
                          description: BuiltIn (the default) or Webhook.
                        parameters:
                          type: object
                          description: What a built-in format can be told.
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            iterations:
                              type: integer
                              description: >-
                                scram-sha-256: rounds of PBKDF2, 4096 (the default, and PostgreSQL's) to 600000. The
                                client does as many at each login.
                            cost:
                              type: integer
                              description: >-
                                bcrypt: the binary logarithm of its rounds, 4 to 14; default 10. The engine does as many
                                for each password it checks, which nginx does for each request.
                        webhook: &webhook
                          type: object
                          description: >-
                            Who answers. A webhook of a format is sent each new password in plaintext and says how to
                            store it: it is inside the trust boundary, like mintlog itself, and whoever can change it, or
                            this definition, can read every password of this kind from then on. If it fails, nothing is
                            written. A webhook of a source is sent the application's values, and never a password that
                            mintlog made.
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            clientConfig:
                              type: object
                              description: Where it is, by url or by service, and whom to believe.
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                url:
                                  type: string
                                  description: >-
                                    https://host:port/path, without user, query and fragment. The certificate must be
                                    for the host.
                                service:
                                  type: object
                                  description: >-
                                    A Service of the cluster. The certificate must be for <name>.<namespace>.svc.
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    namespace:
                                      type: string
                                      description: The Service's namespace.
                                    name:
                                      type: string
                                      description: The Service's name.
                                    port:
                                      type: integer
                                      description: Default 443.
                                    path:
                                      type: string
                                      description: The path of the URL, beginning with a slash.
                                caBundle:
                                  type: string
                                  format: byte
                                  description: >-
                                    The authorities that may have signed the certificate, PEM in base64. Without it,
                                    those of mintlog's container.
                            timeoutSeconds:
                              type: integer
                              description: How long an answer may take, 1 to 10 seconds; default 5. It is asked once.
                    accounts:
                      type: array
                      description: >-
                        The sources of accounts; their union counts. What two sources declare by one name and username
                        is one account. They are asked when an application changes and when an account is minted, never
                        on a read. Where one of them fails, or together they yield more than 4096 accounts for an
                        application, nothing is created or removed, and nothing minted.
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          kind:
                            type: string
                            description: ValuesMap, ValuesList, Static, Expression or Webhook.
                          path:
                            type: string
                            description: >-
                              ValuesMap and ValuesList: where in the values the map or list stands, names joined by dots.
                              The keys of a map are accounts. Where it is absent, there are none. A map and a list may
                              have one path, for a kind that goes from one to the other.
                          nameField:
                            type: string
                            description: "ValuesList: the field of each element that holds the account's name."
                          usernameField:
                            type: string
                            description: >-
                              ValuesList: the field of each element that holds the login. Where it is absent or this is
                              not set, the login is the name.
                          name:
                            type: string
                            description: "Static: the account's name."
                          username:
                            type: string
                            description: "Static: the login, if it is not the name."
                          when:
                            type: string
                            description: >-
                              Static: where in the values a boolean stands, names joined by dots. The account is there
                              where it is true; without this, always.
                          owner:
                            type: string
                            description: >-
                              Static: "platform" for an account that is left alone: no Secret, no credential, no mint.
                          expression:
                            type: string
                            description: >-
                              Expression: CEL over spec, the values, with CEL's libraries for strings, lists, optional
                              values and loops of two variables. It yields a list of at most 4096 maps with name and, if
                              wanted, username and owner. Values that can be absent are asked for by has(spec.x) or
                              spec.?x.orValue([]). What it touches of the values are maps and lists of at most 4096
                              elements and strings of at most 253 bytes. It takes 5 s at most, and holds at most 5 of optMap
                              and optFlatMap.
                          webhook: *webhook
                    secretLabels:
                      type: object
                      description: Labels that the engine's operator wants on an account Secret.
                      additionalProperties: {type: string}
                    valuesPath:
                      type: string
                      description: >-
                        Where the password, as it is stored, goes in the values, for engines whose operator reads no
                        Secret: names joined by dots, with {username} or {account} where accounts differ ({account} is
                        the account's part in the name of its Secret). The first name begins with "_", for tenants may
                        write all other values, and has neither; each other name has at most one of them.
                    status:
                      type: object
                      description: >-
                        Whom to ask whether the engine has applied a password: an object of the engine's operator. Without
                        it nobody can say. It is watched only while somebody reads credentials, and mintlog needs the right
                        to (the chart's value engines).
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        kind:
                          type: string
                          description: BuiltIn (the default) or Expression.
                        name:
                          type: string
                          description: "BuiltIn: clickhouse (Altinity's operator), cloudnative-pg, cloudnative-pg-role or mariadb (mariadb-operator)."
                        object:
                          type: object
                          description: "Expression: the object, in the application's namespace. It is no Secret and no ConfigMap."
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            group:
                              type: string
                              description: The API group of the engine's operator, such as postgresql.cnpg.io.
                            version:
                              type: string
                              description: The version of the API, such as v1.
                            resource:
                              type: string
                              description: The plural of the kind in lower case, such as clusters.
                            name:
                              type: string
                              description: >-
                                The object's name, with {release} for the HelmRelease's name and {account} for the account's
                                part in the name of its Secret.
                        keep:
                          type: array
                          description: >-
                            Expression: where in the object stands what the expression reads, names joined by dots. Nothing
                            else is kept in memory.
                          items: {type: string}
                        expression:
                          type: string
                          description: >-
                            Expression: CEL that yields Applied, Pending, Failed or Unknown. It has it, what is kept of the
                            object; username, the login; includes(version), whether a version of the account Secret holds
                            the newest password; and isStored(text), whether a text is its stored form.
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
