apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: accountsets.mintlog.github.io
  # Deleting this CRD deletes every AccountSet and its account Secrets.
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: mintlog.github.io
  names: {kind: AccountSet, listKind: AccountSetList, plural: accountsets, singular: accountset}
  scope: Namespaced
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {status: {}}
      additionalPrinterColumns:
        - {name: Kind, type: string, jsonPath: .spec.kind}
        - {name: Accounts, type: integer, jsonPath: .status.accounts}
        - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
        - {name: Reason, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].reason'}
        - {name: Message, type: string, priority: 1, jsonPath: '.status.conditions[?(@.type=="Ready")].message'}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: >-
            An AccountSet declares the logins of one database or service. Each user gets the credential <name>.<user>
            and the Secret <name>.<user>.account. Name it after the engine's object, such as the CloudNativePG Cluster.
            Deleting it deletes its Secrets.
          required: [spec]
          x-kubernetes-validations:
            - {rule: size(self.metadata.name) <= 63, message: metadata.name must be at most 63 characters}
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              description: The accounts and their kind.
              required: [kind]
              properties:
                kind:
                  type: string
                  description: >-
                    The application kind, such as Postgres. Its ApplicationDefinition decides how passwords are stored,
                    and you need the verb "use" on that definition. Immutable.
                  maxLength: 63
                  pattern: '^[A-Za-z][A-Za-z0-9]*$'
                  x-kubernetes-validations:
                    - {rule: self == oldSelf, message: spec.kind is immutable}
                users:
                  type: object
                  description: >-
                    The logins, as keys with empty objects as values. A login consists of letters, digits, "-", "." and
                    "_". The Secret of a removed user is deleted after a delay, five minutes by default.
                  maxProperties: 4096
                  additionalProperties: {type: object, default: {}}
            status:
              type: object
              description: The state that the accounts controller and the applier last observed.
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                  description: The generation that this status describes.
                accounts:
                  type: integer
                  description: The number of valid accounts that the set declares.
                passwords:
                  type: object
                  description: >-
                    What the applier has done, by account. Only kinds without an operator have it, and each credential's
                    status.engine summarizes it.
                  maxProperties: 4096
                  additionalProperties:
                    type: object
                    required: [id, applied]
                    properties:
                      id: {type: string, maxLength: 64, description: The ID of the operation that stored the password.}
                      revision: {type: integer, format: int64, description: The revision of that operation.}
                      applied: {type: boolean, description: Whether the database has the password.}
                      error: {type: string, maxLength: 1024, description: Why the last attempt to set or check it failed.}
                      unverifiable: {type: boolean, description: The server does not show which password it holds.}
                      repairedAt: {type: string, format: date-time, description: When the database last held another password.}
                conditions:
                  type: array
                  description: >-
                    Ready is True when every user can be minted. Whether the engine has applied a password is in the
                    credential's status.engine.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status, reason, message, lastTransitionTime]
                    properties:
                      type: {type: string, description: The name of the condition.}
                      status: {type: string, enum: ["True", "False", Unknown], description: Whether the condition holds.}
                      reason: {type: string, description: A CamelCase identifier for the cause.}
                      message: {type: string, description: The cause in words.}
                      observedGeneration: {type: integer, format: int64, description: The generation that the condition describes.}
                      lastTransitionTime: {type: string, format: date-time, description: When the status last changed.}
