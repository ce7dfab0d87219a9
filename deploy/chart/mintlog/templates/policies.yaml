{{- include "mintlog.values" . }}
{{- if .Values.policies.enabled }}
{{- $mint := include "mintlog.user" (dict "root" . "part" "mint") | toJson }}
{{- $accounts := include "mintlog.user" (dict "root" . "part" "accounts") | toJson }}
{{- $projector := include "mintlog.user" (dict "root" . "part" "projector") | toJson }}
{{- $record := list "credentials.cozystack.io/found" "credentials.cozystack.io/first-sight" "credentials.cozystack.io/values" }}
{{- $handsOn := `v.kind == "Secret" && v.?valuesKey.orValue("") == "password" && v.name.startsWith(request.name + ".") && v.name.substring(size(request.name)).matches("^[.][^.]+[.]account$")` }}
{{- $mintMay := printf `authorizer.serviceAccount(%s, %s)` (toJson .Release.Namespace) (include "mintlog.serviceAccount" (dict "root" . "part" "mint") | toJson) }}
{{- $enrolled := printf `(request.namespace == %s || %s.group("").resource("secrets").namespace(request.namespace).check("create").allowed() || %s.group("mintlog.github.io").resource("accountsets").namespace(request.namespace).check("serve").allowed())` (toJson .Release.Namespace) $mintMay $mintMay }}
{{- $takesOut := `oldObject != null && request.resource.resource == "rolebindings" && dyn(oldObject).roleRef.name in ["mintlog-mint", "mintlog-named"] && (object == null || dyn(object).?subjects != dyn(oldObject).?subjects)` }}
{{- $namedRoles := dict }}
{{- range list "mint" "accounts" "projector" }}
{{- $_ := set $namedRoles (printf "mintlog-named-%s" .) (include "mintlog.serviceAccount" (dict "root" $ "part" .)) }}
{{- end }}
{{- $bindsNamedRole := printf `object != null && request.resource.resource == "rolebindings" && dyn(object).roleRef.kind == "Role" && dyn(object).roleRef.name in %s` (keys $namedRoles | sortAlpha | toJson) }}
{{- $breakGlass := "false" }}
{{- with .Values.policies.breakGlassGroup }}
{{- $breakGlass = printf "%s in request.userInfo.?groups.orValue([])" (toJson .) }}
{{- end }}
# These policies restrict which fields of account Secrets, grants and records each user may write. At startup, each
# component verifies them with a dry run that must be denied. They apply in enrolled namespaces and in mintlog's own.
#
# An account Secret is named <release>.<account>.account with type kubernetes.io/basic-auth, or has the account label. The
# policy compares the old and new object, so the type of patch does not matter. Large maps are compared as a whole, because
# iterating over tens of thousands of annotations takes kube-apiserver tens of seconds.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: mintlog-account-secrets}
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    resourceRules:
      - {apiGroups: [""], apiVersions: ["v1"], resources: ["secrets"], operations: ["CREATE", "UPDATE", "DELETE"]}
  matchConditions:
    - name: an-account-secret-or-a-part-of-mintlog
      expression: >-
        request.userInfo.username in [{{ $mint }}, {{ $accounts }}, {{ $projector }}] ||
        ((object == null ? oldObject : object).metadata.name.matches("^.+[.][^.]+[.]account$") &&
        (object == null ? oldObject : object).type == "kubernetes.io/basic-auth" ||
        object != null && object.metadata.?labels.orValue({})[?"credentials.cozystack.io/account"].orValue("") == "true") &&
        {{ $enrolled }}
  variables:
    - {name: it, expression: 'object == null ? oldObject : object'}
    - {name: accountSecret, expression: 'variables.it.metadata.name.matches("^.+[.][^.]+[.]account$") && variables.it.type == "kubernetes.io/basic-auth"'}
    - {name: creates, expression: 'request.operation == "CREATE"'}
    - {name: updates, expression: 'request.operation == "UPDATE"'}
    - {name: deletes, expression: 'request.operation == "DELETE"'}
    - {name: isMint, expression: 'request.userInfo.username == {{ $mint }}'}
    - {name: isAccounts, expression: 'request.userInfo.username == {{ $accounts }}'}
    - {name: isProjector, expression: 'request.userInfo.username == {{ $projector }}'}
    - {name: isCollector, expression: 'request.userInfo.username in {{ toJson .Values.policies.collectors }}'}
    - {name: breaksGlass, expression: '{{ $breakGlass }}'}
    # An account Secret as "mintlog migrate convert" makes it, and undo takes it back: nobody has changed its password since.
    - name: migrates
      expression: >-
        !variables.updates && variables.accountSecret &&
        request.userInfo.?groups.orValue([]).exists(g, g in {{ .Values.policies.migrators | default list | toJson }}) &&
        variables.it.?data.orValue({}).all(k, k in ["username", "password"]) &&
        variables.it.metadata.?annotations[?"credentials.cozystack.io/origin"].orValue("") == "Migrated" &&
        variables.it.metadata.?annotations[?"credentials.cozystack.io/ledger"].orValue("").matches(
        r'^\{"account":"[0-9a-f]{32}","entries":\[\{"id":"[0-9a-f]{32}","revision":1,"operation":"Migrate","at":"[^"\\]+","stored":"[0-9a-f]{64}","format":"[^"\\]+"\}\]\}$')
    - {name: newNotes, expression: 'object == null ? {} : object.metadata.?annotations.orValue({})'}
    - {name: oldNotes, expression: 'oldObject == null ? {} : oldObject.metadata.?annotations.orValue({})'}
    - {name: newLabels, expression: 'object == null ? {} : object.metadata.?labels.orValue({})'}
    - {name: oldLabels, expression: 'oldObject == null ? {} : oldObject.metadata.?labels.orValue({})'}
    - {name: newData, expression: 'object == null ? {} : object.?data.orValue({})'}
    - {name: oldData, expression: 'oldObject == null ? {} : oldObject.?data.orValue({})'}
    - {name: passwordSame, expression: 'variables.newData[?"password"] == variables.oldData[?"password"]'}
    - name: otherDataSame
      expression: >-
        size(variables.newData) > 32 ? variables.newData == variables.oldData :
        variables.newData.all(k, k == "password" || k in variables.oldData && variables.oldData[k] == variables.newData[k]) &&
        variables.oldData.all(k, k == "password" || k in variables.newData)
    - {name: ledgerSame, expression: 'variables.newNotes[?"credentials.cozystack.io/ledger"] == variables.oldNotes[?"credentials.cozystack.io/ledger"]'}
    - {name: originSame, expression: 'variables.newNotes[?"credentials.cozystack.io/origin"] == variables.oldNotes[?"credentials.cozystack.io/origin"]'}
    - name: historySame
      expression: '["credentials.cozystack.io/history", "credentials.cozystack.io/direct-writes"].all(k, variables.newNotes[?k] == variables.oldNotes[?k])'
    - name: otherOwnNotesSame
      expression: >-
        size(variables.newNotes) > 32 ? variables.newNotes == variables.oldNotes :
        variables.newNotes.all(k, !k.startsWith("credentials.cozystack.io/") || k.endsWith("/ledger") || k.endsWith("/origin") || k.endsWith("/history")
        || k == "credentials.cozystack.io/direct-writes" || k in variables.oldNotes && variables.oldNotes[k] == variables.newNotes[k]) &&
        variables.oldNotes.all(k, !k.startsWith("credentials.cozystack.io/") || k.endsWith("/ledger") || k.endsWith("/origin") || k.endsWith("/history")
        || k == "credentials.cozystack.io/direct-writes" || k in variables.newNotes)
    - name: foreignNotesSame
      expression: >-
        size(variables.newNotes) > 32 ? variables.newNotes == variables.oldNotes :
        variables.newNotes.all(k, k.startsWith("credentials.cozystack.io/") || k in variables.oldNotes && variables.oldNotes[k] == variables.newNotes[k]) &&
        variables.oldNotes.all(k, k.startsWith("credentials.cozystack.io/") || k in variables.newNotes)
    # By which mintlog finds an account Secret, and by which Cozystack keeps it from tenants.
    - name: guardedLabelsSame
      expression: >-
        size(variables.newLabels) > 32 ? variables.newLabels == variables.oldLabels :
        variables.newLabels.all(k, !k.matches("^(credentials|internal|apps)[.]cozystack[.]io/") ||
        k in variables.oldLabels && variables.oldLabels[k] == variables.newLabels[k]) &&
        variables.oldLabels.all(k, !k.matches("^(credentials|internal|apps)[.]cozystack[.]io/") || k in variables.newLabels)
    # An owner that does not exist gets a Secret deleted; a finalizer keeps it, and its namespace, from going.
    - {name: ownersSame, expression: 'oldObject != null && object != null && object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences'}
    - name: finalizersSame
      expression: >-
        (object == null ? [] : object.metadata.?finalizers.orValue([])) == (oldObject == null ? [] : oldObject.metadata.?finalizers.orValue([]))
    - {name: immutableSame, expression: 'oldObject != null && object != null && object.?immutable == oldObject.?immutable'}
    # A Secret holds 256 KiB of annotations: what others write must leave the next ledger and history their room.
    - name: leavesRoom
      expression: >-
        size(variables.newNotes) <= 32 && size(variables.newLabels) <= 32 &&
        variables.newNotes.all(k, k.startsWith("credentials.cozystack.io/") || size(bytes(variables.newNotes[k])) <= 2048)
    - name: nothingGuardedChanges
      expression: >-
        variables.updates && variables.passwordSame && variables.otherDataSame && variables.ledgerSame && variables.originSame &&
        variables.historySame && variables.otherOwnNotesSame && variables.guardedLabelsSame && variables.ownersSame &&
        variables.finalizersSame && variables.immutableSame
  validations:
    - expression: 'variables.accountSecret || variables.breaksGlass || !(variables.isMint || variables.isAccounts || variables.isProjector)'
      message: "mintlog may write only account Secrets: <release>.<account>.account, of type kubernetes.io/basic-auth"
      reason: Forbidden
    - expression: 'variables.deletes || variables.passwordSame || !variables.isMint || !has(namespaceObject.metadata.deletionTimestamp)'
      message: "the namespace is being deleted"
      reason: Forbidden
    - expression: '!variables.creates || variables.isMint || variables.isAccounts || variables.migrates || variables.breaksGlass'
      message: "only mintlog may create account Secrets; a migrator may create one that holds only a migrated password"
      reason: Forbidden
    - expression: >-
        !variables.creates || variables.isMint || variables.migrates || variables.breaksGlass ||
        variables.newNotes[?"credentials.cozystack.io/origin"].orValue("") == "NotIssued" &&
        !variables.newNotes[?"credentials.cozystack.io/ledger"].orValue("").matches("\"(Mint|Revoke)\"|\\\\")
      message: "the accounts controller may create only account Secrets with the origin NotIssued"
      reason: Forbidden
    - expression: >-
        !variables.creates && (!variables.updates || variables.guardedLabelsSame) || variables.breaksGlass || !has(object.immutable) &&
        variables.newLabels[?"credentials.cozystack.io/account"].orValue("") == "true" &&
        variables.newLabels[?"internal.cozystack.io/managed-by-cozystack"].orValue("") == "true" &&
        variables.newLabels[?"internal.cozystack.io/tenantresource"].orValue("") == "false"
      message: "an account Secret must be mutable and must have the labels that identify it and hide it from tenants"
      reason: Forbidden
    - expression: '!variables.deletes || variables.isAccounts || variables.isCollector || variables.migrates || variables.breaksGlass'
      message: "an account Secret cannot be deleted directly: remove the account from its application, or delete the application"
      reason: Forbidden
    - expression: >-
        !variables.updates || variables.isMint || variables.breaksGlass ||
        variables.passwordSame && variables.ledgerSame && variables.originSame
      message: "only the mint server may change the password, ledger or origin of an account Secret: use kubectl credentials mint"
      reason: Forbidden
    - expression: '!variables.updates || variables.breaksGlass || variables.otherDataSame && variables.immutableSame'
      message: "an account Secret must keep its username, hold no other data and remain mutable"
      reason: Forbidden
    - expression: >-
        variables.deletes || variables.breaksGlass || variables.passwordSame == variables.ledgerSame &&
        (variables.passwordSame ? variables.originSame : variables.newNotes[?"credentials.cozystack.io/ledger"].orValue("") != "")
      message: "a password and its ledger entry must be written together"
      reason: Forbidden
    - expression: 'variables.deletes || variables.isProjector && variables.updates || variables.breaksGlass || variables.historySame'
      message: "only the projector may change the history of an account Secret"
      reason: Forbidden
    - expression: >-
        !variables.updates || variables.isAccounts || variables.breaksGlass ||
        variables.guardedLabelsSame && variables.otherOwnNotesSame
      message: "only mintlog may change the labels and annotations that identify an account Secret and hide it from tenants"
      reason: Forbidden
    - expression: >-
        !variables.updates || variables.isAccounts || variables.isCollector || variables.breaksGlass ||
        variables.ownersSame
      message: "only mintlog and the garbage collector may change the owners of an account Secret"
      reason: Forbidden
    - expression: 'variables.deletes || variables.isCollector || variables.breaksGlass || variables.finalizersSame'
      message: "only the garbage collector may change the finalizers of an account Secret"
      reason: Forbidden
    - expression: >-
        variables.deletes || variables.isMint || variables.isAccounts || variables.isProjector || variables.isCollector || variables.breaksGlass ||
        variables.leavesRoom
      message: "an account Secret must have at most 32 labels and 32 annotations of up to 2048 bytes each, to leave room for the ledger"
      reason: Forbidden
    - expression: >-
        !variables.isProjector || variables.isMint || variables.isAccounts || variables.breaksGlass ||
        variables.updates && variables.passwordSame && variables.otherDataSame && variables.immutableSame &&
        variables.ledgerSame && variables.originSame && variables.otherOwnNotesSame && variables.foreignNotesSame &&
        variables.newLabels == variables.oldLabels && variables.ownersSame && variables.finalizersSame
      message: "the projector may change only the history"
      reason: Forbidden
  auditAnnotations:
    - key: break-glass
      valueExpression: >-
        variables.breaksGlass && !variables.nothingGuardedChanges ? request.operation + " by " + request.userInfo.username : ""
    # A Metadata event does not show what a write changed. These are separate keys because admission runs again after a
    # conflict, and the audit event keeps the first value of each key.
    - key: password-unchanged
      valueExpression: 'variables.updates && variables.passwordSame && variables.otherDataSame && variables.ledgerSame ? "true" : ""'
    - key: password-written
      valueExpression: 'variables.updates && variables.passwordSame && variables.otherDataSame && variables.ledgerSame ? "" : "true"'
    - key: migration
      valueExpression: 'variables.creates && variables.migrates ? "true" : ""'
    - key: dry-run
      valueExpression: 'request.?dryRun.orValue(false) ? "true" : ""'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: mintlog-account-secrets}
spec: {policyName: mintlog-account-secrets, validationActions: [Deny, Audit]}
---
# Restricts what the accounts controller may grant and to whom, and protects the annotations that record existing accounts.
# It also restricts bindings to credentials-* and mintlog-named-* Roles, which would outlive a Role and apply to its
# replacement, and unenrollment, which would let a namespace admin forge Secrets and then enroll again. The rule for
# mintlog-named-* applies in every namespace, because a binding can precede the enrollment. dyn() avoids type-check warnings
# for fields that only one of the two resources has.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: mintlog-grants}
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    resourceRules:
      - apiGroups: ["rbac.authorization.k8s.io"]
        apiVersions: ["v1"]
        resources: ["roles", "rolebindings"]
        operations: ["CREATE", "UPDATE", "DELETE"]
  matchConditions:
    - name: by-the-accounts-role-or-with-a-record
      expression: >-
        request.userInfo.username == {{ $accounts }} ||
        {{ $bindsNamedRole }} ||
        (object != null && {{ toJson $record }}.exists(k, k in object.metadata.?annotations.orValue({})) ||
        object != null && oldObject != null && {{ toJson $record }}.exists(k, k in oldObject.metadata.?annotations.orValue({})) ||
        object != null && request.resource.resource == "rolebindings" &&
        dyn(object).roleRef.kind == "Role" && dyn(object).roleRef.name.startsWith("credentials-") ||
        {{ $takesOut }}) &&
        {{ $enrolled }}
  variables:
    - {name: it, expression: 'object == null ? oldObject : object'}
    - {name: isAccounts, expression: 'request.userInfo.username == {{ $accounts }}'}
    - {name: breaksGlass, expression: '{{ $breakGlass }}'}
    - {name: rules, expression: 'object == null ? [] : dyn(object).?rules.orValue([])'}
    - {name: subjects, expression: 'object == null ? [] : dyn(object).?subjects.orValue([])'}
    - {name: newNotes, expression: 'object == null ? {} : object.metadata.?annotations.orValue({})'}
    - {name: oldNotes, expression: 'oldObject == null ? {} : oldObject.metadata.?annotations.orValue({})'}
    - {name: recordSame, expression: '{{ toJson $record }}.all(k, variables.newNotes[?k] == variables.oldNotes[?k])'}
    - name: toTheProjector
      expression: >-
        variables.subjects.all(s, s.kind == "ServiceAccount" &&
        s.name == {{ include "mintlog.serviceAccount" (dict "root" . "part" "projector") | toJson }} && s.?namespace.orValue("") == {{ toJson .Release.Namespace }})
    - name: mayGrantSecrets
      expression: >-
        ["get", "patch"].all(verb, authorizer.group("").resource("secrets").namespace(request.namespace).check(verb).allowed())
  validations:
    - expression: '!variables.isAccounts || variables.it.metadata.name.startsWith("credentials-")'
      message: "the accounts controller may manage only Roles and RoleBindings named credentials-*"
      reason: Forbidden
    - expression: >-
        !variables.isAccounts || object == null || request.resource.resource != "roles" || variables.rules.all(r,
        r.?apiGroups.orValue([]) == [""] && r.?resources.orValue([]) == ["secrets"] &&
        r.verbs.all(v, v in ["get", "patch"]) && size(r.?resourceNames.orValue([])) > 0 &&
        r.resourceNames.all(n, n == "_" || n.matches("^.+[.][^.]+[.]account$")))
      message: "the accounts controller may grant only get and patch on named account Secrets"
      reason: Forbidden
    - expression: >-
        !variables.isAccounts || object == null || request.resource.resource != "rolebindings" ||
        dyn(object).roleRef.kind == "Role" && dyn(object).roleRef.name == object.metadata.name && variables.toTheProjector
      message: "the accounts controller may bind its Roles only to the projector"
      reason: Forbidden
    - expression: 'variables.isAccounts || variables.breaksGlass || object == null || variables.recordSame'
      message: "only the accounts controller may change the annotations that record existing accounts"
      reason: Forbidden
    - expression: >-
        variables.isAccounts || object == null || request.resource.resource != "rolebindings" || variables.toTheProjector ||
        dyn(object).roleRef.kind != "Role" || !dyn(object).roleRef.name.startsWith("credentials-") || variables.mayGrantSecrets
      message: "a Role named credentials-* grants access to account Secrets: binding it to anyone but the projector requires get and patch on Secrets"
      reason: Forbidden
    - expression: >-
        !({{ $bindsNamedRole }}) ||
        variables.subjects.all(s, s.kind == "ServiceAccount" && s.?namespace.orValue("") == {{ toJson .Release.Namespace }} &&
        s.name == {{ toJson $namedRoles }}[dyn(object).roleRef.name]) || variables.mayGrantSecrets
      message: "a Role named mintlog-named-* grants access to account Secrets: binding it to anyone but its component requires get and patch on Secrets"
      reason: Forbidden
    - expression: >-
        !({{ $takesOut }}) || variables.breaksGlass ||
        request.userInfo.username in {{ toJson .Values.policies.collectors }} ||
        authorizer.group("rbac.authorization.k8s.io").resource("clusterroles").name("mintlog-mint").check("bind").allowed()
      message: "unenrolling a namespace removes the protection of its passwords and histories, and requires cluster-wide permission to bind the ClusterRole mintlog-mint"
      reason: Forbidden
  auditAnnotations:
    - key: break-glass
      valueExpression: >-
        variables.breaksGlass && object != null && !variables.recordSame ? request.operation + " by " + request.userInfo.username : ""
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: mintlog-grants}
spec: {policyName: mintlog-grants, validationActions: [Deny, Audit]}
---
# mintlog-kinds records when each kind was first seen; an earlier time would let seeding replace passwords in use. Deleting
# it is safe. mintlog-seals holds the newest seals; older ones would hide deletions from VictoriaLogs.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: mintlog-records}
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: {{ .Release.Namespace | toJson }}}}
    resourceRules:
      - {apiGroups: [""], apiVersions: ["v1"], resources: ["configmaps"], operations: ["CREATE", "UPDATE"]}
  matchConditions:
    - {name: the-record-of-kinds, expression: 'object.metadata.name in ["mintlog-kinds", "mintlog-seals", "mintlog-policy-probe"]'}
  variables:
    - {name: breaksGlass, expression: '{{ $breakGlass }}'}
    - name: same
      expression: 'oldObject != null && object.?data == oldObject.?data && object.?binaryData == oldObject.?binaryData && object.?immutable == oldObject.?immutable'
  validations:
    - expression: >-
        variables.same || variables.breaksGlass || object.metadata.name == "mintlog-kinds" && request.userInfo.username == {{ $accounts }} ||
        object.metadata.name == "mintlog-seals" && request.userInfo.username == {{ $projector }} ||
        object.metadata.name != "mintlog-kinds" && oldObject == null && !has(object.data)
      message: "only the accounts controller may change the data of mintlog-kinds, and only the projector that of mintlog-seals"
      reason: Forbidden
  auditAnnotations:
    - key: break-glass
      valueExpression: 'variables.breaksGlass && !variables.same ? request.operation + " by " + request.userInfo.username : ""'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: mintlog-records}
spec: {policyName: mintlog-records, validationActions: [Deny, Audit]}
---
# The accounts controller patches spec.valuesFrom for engines whose operator reads no Secret. Without this policy that
# permission would let it run any chart. The startup probe uses a ConfigMap, because Flux would act on a probe HelmRelease.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: mintlog-applications}
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    resourceRules:
      - apiGroups: ["helm.toolkit.fluxcd.io"]
        apiVersions: ["*"]
        resources: ["helmreleases", "helmreleases/status"]
        operations: ["CREATE", "UPDATE", "DELETE"]
      - {apiGroups: [""], apiVersions: ["v1"], resources: ["configmaps"], resourceNames: ["mintlog-policy-probe-applications"], operations: ["UPDATE"]}
  matchConditions:
    - {name: by-the-accounts-role, expression: 'request.userInfo.username == {{ $accounts }}'}
  variables:
    - {name: newSpec, expression: 'object == null ? {} : dyn(object).?spec.orValue({})'}
    - {name: oldSpec, expression: 'oldObject == null ? {} : dyn(oldObject).?spec.orValue({})'}
    - {name: newValues, expression: 'variables.newSpec.?valuesFrom.orValue([])'}
    - {name: oldValues, expression: 'variables.oldSpec.?valuesFrom.orValue([])'}
  validations:
    - expression: >-
        request.resource.resource == "helmreleases" && request.operation == "UPDATE" && request.?subResource.orValue("") == "" &&
        variables.newSpec.all(k, k == "valuesFrom" || k in variables.oldSpec && variables.oldSpec[k] == variables.newSpec[k]) &&
        variables.oldSpec.all(k, k == "valuesFrom" || k in variables.newSpec) &&
        object.metadata.?labels == oldObject.metadata.?labels &&
        object.metadata.?annotations == oldObject.metadata.?annotations &&
        object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences &&
        object.metadata.?finalizers == oldObject.metadata.?finalizers
      message: "the accounts controller may change only spec.valuesFrom of a HelmRelease"
      reason: Forbidden
    - expression: >-
        variables.newValues.filter(v, !({{ $handsOn }})) == variables.oldValues.filter(v, !({{ $handsOn }})) &&
        variables.newValues.all(v, !({{ $handsOn }}) || v.?targetPath.orValue("") != "" || v in variables.oldValues)
      message: "the accounts controller may add or remove only spec.valuesFrom entries for this release's account passwords, each with a targetPath"
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: mintlog-applications}
spec: {policyName: mintlog-applications, validationActions: [Deny, Audit]}
---
# Warns about an invalid spec.credentials. It does not deny, so that it cannot fail a platform upgrade.
# "mintlog definitions check" runs more checks.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: mintlog-definitions}
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - {apiGroups: ["cozystack.io"], apiVersions: ["*"], resources: ["applicationdefinitions"], operations: ["CREATE", "UPDATE"]}
  matchConditions:
    - {name: has-credentials, expression: 'has(dyn(object).spec.credentials)'}
  variables:
    - {name: block, expression: 'dyn(object).spec.credentials'}
    - {name: format, expression: 'variables.block.?format.orValue({})'}
    - {name: accounts, expression: 'variables.block.?accounts.orValue([])'}
    - {name: schema, expression: 'dyn(object).spec.?application.?openAPISchema.orValue("")'}
    - {name: needs, expression: '{"ValuesMap": ["path"], "ValuesList": ["path", "nameField"], "Static": ["name"], "Expression": ["expression"], "Webhook": ["webhook"]}'}
  validations:
    - expression: 'variables.block.all(k, k in ["format", "accounts", "secretLabels", "valuesPath", "status"])'
      message: "mintlog will not serve this kind: spec.credentials has a field that it does not know. It knows format, accounts, secretLabels, valuesPath and status"
    - expression: 'variables.format.?kind.orValue("BuiltIn") == "Webhook" || variables.format.?name.orValue("") in ["apr1", "bcrypt", "mysql-native", "mysql.sha2", "plaintext", "scram-sha-256", "sha256", "valkey.sha256"]'
      message: "mintlog will not serve this kind: spec.credentials.format.name must be apr1, bcrypt, mysql-native, mysql.sha2, plaintext, scram-sha-256, sha256 or valkey.sha256"
    - expression: 'size(variables.accounts) > 0 && variables.accounts.all(a, a.?kind.orValue("") in variables.needs && variables.needs[a.kind].all(f, f in a))'
      message: "mintlog will not serve this kind: each of spec.credentials.accounts needs a kind with its fields: ValuesMap (path), ValuesList (path, nameField), Static (name), Expression (expression) or Webhook (webhook)"
    - expression: 'variables.block.?valuesPath.orValue("_").startsWith("_")'
      message: 'mintlog will not serve this kind: spec.credentials.valuesPath must begin with "_", because tenants may write all other values'
    - expression: >-
        !variables.schema.contains("\"properties\"") ||
        variables.accounts.all(a, [a.?path.orValue(""), a.?when.orValue("")].all(p, p == "" || p.split(".").all(name, variables.schema.contains("\"" + name + "\""))))
      message: "mintlog may find no accounts: a path or when in spec.credentials.accounts is not in spec.application.openAPISchema"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: mintlog-definitions}
spec: {policyName: mintlog-definitions, validationActions: [Warn]}
---
# Targets of the startup probes.
apiVersion: v1
kind: Secret
metadata: {name: mintlog-policy-probe, namespace: {{ .Release.Namespace }}}
type: kubernetes.io/basic-auth
data: {username: cHJvYmU=}
{{- range list "mintlog-policy-probe" "mintlog-policy-probe-applications" }}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ . }}, namespace: {{ $.Release.Namespace }}}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: mintlog-policy-probe, namespace: {{ .Release.Namespace }}}
rules:
  - {apiGroups: [""], resources: [secrets], resourceNames: [mintlog-policy-probe], verbs: [patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: mintlog-policy-probe, namespace: {{ .Release.Namespace }}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: mintlog-policy-probe}
{{- $names := list }}
{{- range list "mint" "accounts" "projector" }}
{{- $names = append $names (include "mintlog.serviceAccount" (dict "root" $ "part" .)) }}
{{- end }}
subjects:
{{- range $names | uniq }}
  - {kind: ServiceAccount, name: {{ . }}, namespace: {{ $.Release.Namespace }}}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: mintlog-policy-probe-accounts, namespace: {{ .Release.Namespace }}}
rules:
  - {apiGroups: [rbac.authorization.k8s.io], resources: [roles], resourceNames: [mintlog-policy-probe], verbs: [patch]}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [mintlog-policy-probe, mintlog-policy-probe-applications], verbs: [patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: mintlog-policy-probe-accounts, namespace: {{ .Release.Namespace }}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: mintlog-policy-probe-accounts}
subjects:
  - {kind: ServiceAccount, name: {{ include "mintlog.serviceAccount" (dict "root" . "part" "accounts") }}, namespace: {{ .Release.Namespace }}}
{{- end }}
