# ApplicationDefinition with spec.credentials, for clusters without Cozystack. On Cozystack, add that property to the
# existing CRD with applicationdefinitions.patch.json; otherwise the API server prunes it.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: applicationdefinitions.cozystack.io
  # Deleting this CRD deletes every definition, so Helm keeps it.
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
                    The accounts that an application of this kind has, and how their passwords are stored. If any field is
                    invalid or unknown, the kind is not served and the credentials API names the field. Validate it with
                    "mintlog definitions check".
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
                            apr1 (htpasswd, nginx auth_basic), bcrypt, mysql-native (MariaDB), mysql.sha2 (MySQL), plaintext (for engines that
                            accept no hash), scram-sha-256 (PostgreSQL), sha256 (ClickHouse) or valkey.sha256 (Valkey). A webhook
                            format uses any other name, which the credential shows.
                        kind:
                          type: string
                          description: BuiltIn (the default) or Webhook.
                        parameters:
                          type: object
                          description: >-
                            Parameters of a built-in format.
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            iterations:
                              type: integer
                              description: >-
                                scram-sha-256: PBKDF2 iterations, 4096 (the default, as in PostgreSQL) to 600000. Clients
                                repeat them at every login.
                            cost:
                              type: integer
                              description: >-
                                bcrypt: the cost factor, 4 to 14; default 10. The engine pays it for every password check,
                                which nginx does on every request.
                        webhook: &webhook
                          type: object
                          description: >-
                            The webhook to call. A format webhook is sent each new password in plaintext and returns its
                            stored form. It is inside the trust boundary: anyone who can change it, or this definition, can
                            read all later passwords of this kind. If it fails, nothing is written. A source webhook is sent
                            the application's values, and never a minted password.
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            clientConfig:
                              type: object
                              description: >-
                                How to connect to the webhook. Set either url or service.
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
                                    Base64-encoded PEM bundle of the CAs that verify the certificate. Defaults to the CAs of
                                    mintlog's container.
                            timeoutSeconds:
                              type: integer
                              description: >-
                                Request timeout, 1 to 10 seconds; default 5. Requests are not retried.
                    accounts:
                      type: array
                      description: >-
                        The sources of accounts. An application has their union, and entries with the same name and username
                        are one account. Sources see the values with the defaults of openAPISchema, and are evaluated when
                        an application changes or an account is minted. If one fails, or they yield more than 4096 accounts,
                        nothing is created, deleted or minted.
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
                              ValuesMap and ValuesList: the dotted path of the map or list in the values. Each key of a map
                              is an account. An absent value yields no accounts. A map and a list source can share a path
                              while a kind moves from one to the other.
                          nameField:
                            type: string
                            description: "ValuesList: the field of each element that holds the account's name."
                          usernameField:
                            type: string
                            description: >-
                              ValuesList: the field of each element that holds the login. The login defaults to the name.
                          name:
                            type: string
                            description: "Static: the account's name."
                          username:
                            type: string
                            description: "Static: the login, if it is not the name."
                          when:
                            type: string
                            description: >-
                              Static: the dotted path of a boolean in the values. If set, the account exists only while it
                              is true.
                          owner:
                            type: string
                            description: >-
                              Static: "platform" reserves the account. It gets no Secret or credential, and cannot be
                              minted.
                          expression:
                            type: string
                            description: >-
                              Expression: CEL over spec, the values, with the libraries for strings, lists, optional values
                              and two-variable comprehensions. It must yield a list of at most 4096 maps with name and,
                              optionally, username and owner. Use has(spec.x) or spec.?x.orValue([]) for values that can be
                              absent. It can read maps and lists of up to 4096 elements and strings of up to 1000 bytes, run
                              for 5 s, and use optMap and optFlatMap 5 times.
                          webhook: *webhook
                    secretLabels:
                      type: object
                      description: >-
                        Additional labels for account Secrets, such as those that the engine's operator requires.
                      additionalProperties: {type: string}
                    valuesPath:
                      type: string
                      description: >-
                        The dotted path in the values that receives the stored password, for operators that read no Secret.
                        Each name after the first can contain either {username} or {account}, the normalized account name.
                        The first must begin with "_", because tenants can write all other values. AccountSets cannot use
                        such a kind.
                    status:
                      type: object
                      description: >-
                        The operator's object that reports whether the engine has applied a password. It is watched only
                        while credentials are being read, and its resource must be in the chart value engines. If unset, the
                        state is Unknown.
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        kind:
                          type: string
                          description: BuiltIn (the default) or Expression.
                        name:
                          type: string
                          description: "BuiltIn: applier (mintlog's own), clickhouse (Altinity's operator), cloudnative-pg, cloudnative-pg-role or mariadb (mariadb-operator)."
                        object:
                          type: object
                          description: >-
                            Expression: the object, in the application's namespace. It must not be a Secret or ConfigMap.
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
                                The object's name. {release} is the name of the HelmRelease or AccountSet, and {account} is
                                the normalized account name.
                        keep:
                          type: array
                          description: >-
                            Expression: the dotted paths of the fields that the expression reads. Only these are cached.
                          items: {type: string}
                        expression:
                          type: string
                          description: >-
                            Expression: CEL that yields Applied, Pending, Failed or Unknown. "it" holds the kept fields, and
                            "username" is the login. includes(version) reports whether a resource version of the account
                            Secret contains the current password, and isStored(text) whether a text is its stored form.
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
