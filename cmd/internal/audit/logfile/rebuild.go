package logfile

// Events and Cloud Logging entries whose fields a store has flattened, renamed or turned into strings.

import (
	"bytes"
	"cmp"
	"errors"
	"regexp"
	"slices"
	"strings"
	"time"

	jsonv2 "github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/mintlog/mintlog/ingest/envelope"
	"github.com/mintlog/mintlog/internal/jsonscan"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

var (
	knownAnnotations = []string{
		event.DecisionAnnotation, event.ReasonAnnotation, event.PasswordUnchangedAnnotation, event.PasswordWrittenAnnotation,
		event.MigrationAnnotation, event.DryRunAnnotation, "authentication.kubernetes.io/issued-credential-id",
	}
	knownExtras = append(attribution.PersonKeys(),
		"authentication.kubernetes.io/credential-id", "authentication.kubernetes.io/pod-name", "authentication.kubernetes.io/pod-uid",
		"authentication.kubernetes.io/node-name", "arn", "canonicalArn",
	)
	stages = []event.Stage{event.RequestReceived, "ResponseStarted", event.ResponseComplete, event.Panic}
	// secretURI captures the namespace and name in a request for Secrets.
	secretURI = regexp.MustCompile(`^/api/v1/(?:watch/)?(?:namespaces/([^/?]+)/)?secrets(?:/([^/?]+))?`)
)

// originalMembers are the members that are decoded, each with a test for the form that kube-apiserver gives it.
var originalMembers = []struct {
	name, folded string
	isOriginal   func(value []byte) bool
}{
	{"auditID", "auditid", isString}, {"stage", "stage", isString}, {"verb", "verb", isString},
	{"requestURI", "requesturi", isString}, {"userAgent", "useragent", isString},
	{"user", "user", isUser}, {"impersonatedUser", "impersonateduser", isUser},
	{"sourceIPs", "sourceips", func(value []byte) bool { return value[0] == '[' }},
	{"objectRef", "objectref", func(value []byte) bool { return jsonscan.Get(value, "resource") != nil }},
	{"responseStatus", "responsestatus", func(value []byte) bool { return isObject(value) && !isString(jsonscan.Get(value, "code")) }},
	{"annotations", "annotations", isObject},
	{"requestObject", "requestobject", func(value []byte) bool { return !bytes.HasPrefix(value, []byte(`"{`)) }},
	{"requestReceivedTimestamp", "requestreceivedtime", isRFC3339}, {"stageTimestamp", "stagetimestamp", isRFC3339},
}

var requiredMembers = []string{"stage", "verb", "user", "requestReceivedTimestamp", "stageTimestamp"}

func isString(value []byte) bool { return len(value) > 0 && value[0] == '"' }
func isObject(value []byte) bool { return len(value) > 0 && value[0] == '{' }

func isUser(value []byte) bool {
	return string(value) == "{}" || jsonscan.Get(value, "username") != nil && !isString(jsonscan.Get(value, "groups"))
}

func isRFC3339(value []byte) bool { return new(time.Time).UnmarshalJSON(value) == nil }

// isOriginal reports whether an event can be decoded as it is, without the loss of a field.
func isOriginal(members []member) bool {
	for _, want := range originalMembers {
		i := slices.IndexFunc(members, func(m member) bool { return m.name.raw == want.name && string(m.value) != "null" })
		isRespelled := func(m member) bool { return m.name.raw != want.name && strings.HasPrefix(m.name.folded, want.folded) }
		switch {
		case i >= 0 && !want.isOriginal(members[i].value):
			return false
		case i < 0 && (slices.Contains(requiredMembers, want.name) || slices.ContainsFunc(members, isRespelled)):
			return false
		}
	}
	return slices.ContainsFunc(members, func(m member) bool { return m.name.raw == "objectRef" || m.name.raw == "requestURI" })
}

// lostField names what a decoded event must have had to succeed, or returns "". kube-apiserver itself logs an empty verb
// for an unknown HTTP method, which it refuses or passes to a proxy.
func lostField(e *event.Event) string {
	wasRefused := e.ResponseStatus != nil && e.ResponseStatus.Code >= 400
	wasProxied := e.ObjectRef != nil && e.ObjectRef.Subresource == "proxy"
	switch {
	case wasRefused, wasProxied, e.Stage == event.RequestReceived:
		return ""
	case e.Verb == "":
		return "verb"
	case e.ObjectRef == nil && secretURI.MatchString(e.RequestURI):
		return "objectRef"
	}
	return ""
}

// event returns as much of the event as the fields have.
func (f *fields) event() event.Event {
	e := event.Event{
		AuditID: f.text("auditid"), Stage: event.Stage(f.word("stage")), RequestURI: f.requestURI(),
		Verb: f.word("verb", "httpmethod"), // Datadog moves it
		User: f.user("user"), SourceIPs: f.list("sourceips"), UserAgent: f.text("useragent"),
		RequestReceivedTimestamp: f.time("requestreceivedtimestamp", "requestreceivedtime"),
		StageTimestamp:           f.time("stagetimestamp", "stagereceivedtime"),
		Annotations:              map[string]string{},
	}
	if user := f.user("impersonateduser"); user.Username != "" {
		e.ImpersonatedUser = &user
	}
	objectName := func(path string) string { // "null" is a valid name
		if f.verbatim(path) == "null" && strings.Contains(e.RequestURI, "/null") {
			return "null"
		}
		return f.word(path)
	}
	object := event.ObjectRef{
		APIGroup: f.word("objectrefapigroup"), APIVersion: f.word("objectrefapiversion"), Resource: f.word("objectrefresource"),
		Subresource: f.word("objectrefsubresource"), Namespace: objectName("objectrefnamespace"), Name: objectName("objectrefname"), UID: f.word("objectrefuid"),
	}
	if object.Resource != "" || object.Name != "" {
		e.ObjectRef = &object
	}
	if code := f.number("responsestatuscode", "httpstatuscode"); code != 0 {
		e.ResponseStatus = &event.ResponseStatus{
			Code: code, Status: f.word("responsestatusstatus"), Reason: f.word("responsestatusreason"), Message: f.text("responsestatusmessage"),
			Details: event.StatusDetails{UID: f.word("responsestatusdetailsuid")},
		}
	}
	for key, values := range f.entries("annotations", knownAnnotations) {
		e.Annotations[key] = strings.TrimSpace(unquote(values[0]))
	}
	if strings.HasPrefix(e.Verb, "delete") && f.hasDryRunOption() {
		e.Annotations[event.DryRunAnnotation] = "true"
	}
	return e
}

// requestURI falls back on the message of a row of VictoriaLogs, to which the archiver moves it. Only the URI shows a dry run.
func (f *fields) requestURI() string {
	if uri := f.word("requesturi"); uri != "" {
		return uri
	}
	for _, candidate := range f.all {
		if candidate.key == "_msg" && bytes.HasPrefix(candidate.value, []byte(`"/api`)) {
			return unquote(candidate.value)
		}
	}
	return ""
}

func (f *fields) user(path string) event.User {
	user := event.User{Username: f.text(path + "username"), UID: f.text(path + "uid"), Groups: f.list(path + "groups"), Extra: map[string][]string{}}
	for key, values := range f.entries(path+"extra", knownExtras) {
		for _, value := range values {
			user.Extra[key] = append(user.Extra[key], listOf(value)...)
		}
	}
	return user
}

func (f *fields) hasDryRunOption() bool {
	return slices.Contains(f.list("requestobjectdryrun"), "All") || hasDryRunOption(parsed([]byte(f.text("requestobject"))))
}

// hasDryRunOption reports whether the body of a delete request asks for a dry run.
func hasDryRunOption(body []byte) bool {
	return bytes.Contains(jsonscan.Get(body, "dryRun"), []byte(`"All"`))
}

// lacking names a field without which a rebuilt event would be misread, or returns "".
func lacking(e *event.Event) string {
	object := cmp.Or(e.ObjectRef, &event.ObjectRef{})
	inURI := secretURI.FindStringSubmatch(e.RequestURI)
	isSecret, needsName := object.Resource == "secrets", slices.Contains([]string{"get", "update", "patch", "delete"}, e.Verb)
	wasAuthenticated := e.ResponseStatus == nil || e.ResponseStatus.Code != 401
	switch {
	case !slices.Contains(stages, e.Stage):
		return "stage"
	case lostField(e) != "":
		return lostField(e)
	case e.Verb != strings.ToLower(e.Verb): // an HTTP method does not tell a get from a list
		return "verb"
	case e.User.Username == "" && wasAuthenticated:
		return "user.username"
	case e.StageTimestamp.IsZero() && e.RequestReceivedTimestamp.IsZero():
		return "stageTimestamp"
	case e.ResponseStatus == nil && e.Stage == event.ResponseComplete:
		return "responseStatus.code"
	case object.Resource == "" && (e.RequestURI == "" || inURI != nil || strings.Contains(e.RequestURI, "/namespaces/")):
		return "objectRef.resource"
	case object.Namespace == "" && (inURI != nil && inURI[1] != "" || isSecret && needsName && inURI == nil):
		return "objectRef.namespace"
	case object.Name == "" && (inURI != nil && inURI[2] != "" || isSecret && needsName && inURI == nil):
		return "objectRef.name"
	case object.APIGroup == "" && strings.HasPrefix(e.RequestURI, "/apis/") && object.Resource != "":
		return "objectRef.apiGroup"
	}
	return ""
}

// contradictsURI reports whether the verb or object of a request for Secrets was altered, as in a spreadsheet.
func contradictsURI(e *event.Event) bool {
	inURI := secretURI.FindStringSubmatch(e.RequestURI)
	if inURI == nil || e.ObjectRef == nil || e.ResponseStatus == nil || e.ResponseStatus.Code >= 400 {
		return false
	}
	differs := func(part, field string) bool { return part != "" && !strings.Contains(part, "%") && part != field }
	isKnownVerb := slices.Contains(strings.Fields("get list watch create update patch delete deletecollection"), e.Verb)
	return !isKnownVerb || e.ObjectRef.Resource != "secrets" || differs(inURI[1], e.ObjectRef.Namespace) || differs(inURI[2], e.ObjectRef.Name)
}

// checkDecision fails for an altered value, which would make a request look refused.
func (f *fields) checkDecision(decision string) {
	if !slices.Contains([]string{"", "allow", "forbid"}, decision) {
		f.fail("%s must be allow or forbid", event.DecisionAnnotation)
	}
}

// rebuildEvent returns the event in kube-apiserver's spelling.
func (f *fields) rebuildEvent() ([]byte, error) {
	e := f.event()
	if f.checkDecision(e.Annotations[event.DecisionAnnotation]); f.err != nil {
		return nil, f.err
	}
	if name := lacking(&e); name != "" {
		return nil, errors.New("a record has an audit ID but no " + name + "; it is not from kube-apiserver, or the export omits fields")
	}
	if contradictsURI(&e) {
		return nil, errors.New("two readings are possible: the verb or objectRef of a record does not fit its requestURI")
	}
	e.StageTimestamp = cmp.Or(e.StageTimestamp, e.RequestReceivedTimestamp)
	e.RequestReceivedTimestamp = cmp.Or(e.RequestReceivedTimestamp, e.StageTimestamp)
	return jsonv2.Marshal(&e, jsonv2.Deterministic(true), jsontext.AllowInvalidUTF8(true))
}

// rebuildEntry returns the event of a Cloud Logging entry, or nil if the entry is of another service.
func (f *fields) rebuildEntry() (text []byte, err error) {
	type object = map[string]any
	method, service := f.word("protopayloadmethodname"), f.word("protopayloadservicename")
	if service != "k8s.io" && service != "" {
		return nil, nil
	}
	const identity = "protopayloadauthenticationinfo"
	user := f.text(identity+"principalemail", identity+"principalsubject", identity+"authorityselector")
	id, at, resource := f.word("operationid", "insertid"), f.time("timestamp"), f.word("protopayloadresourcename")
	code := f.number("protopayloadstatuscode")
	decision := f.word("labels" + fold(event.DecisionAnnotation))
	if f.checkDecision(decision); decision == "" && slices.ContainsFunc(f.all, isGrant) {
		decision = "allow"
	}
	const unauthenticated = 16
	lacksUser := user == "" && code != unauthenticated
	if lacksUser || at.IsZero() || slices.Contains([]string{method, id, resource}, "") {
		f.fail("a Cloud Logging entry must have insertId, timestamp, methodName, resourceName and authenticationInfo")
	}
	entry, err := jsonv2.Marshal(object{
		"insertId": id, "timestamp": at,
		"labels": object{event.DecisionAnnotation: decision, event.DryRunAnnotation: f.word("labels" + fold(event.DryRunAnnotation))},
		"protoPayload": object{
			"serviceName": "k8s.io", "methodName": method, "resourceName": resource, "status": object{"code": code},
			"authenticationInfo": object{"principalEmail": user},
			"requestMetadata": object{
				"callerIp":                f.word("protopayloadrequestmetadatacallerip"),
				"callerSuppliedUserAgent": f.text("protopayloadrequestmetadatacallersupplieduseragent"),
			},
		},
	}, jsontext.AllowInvalidUTF8(true))
	if err := cmp.Or(f.err, err); err != nil {
		return nil, err
	}
	unwrapper := envelope.Unwrapper{Format: envelope.GKE, Event: func(e []byte) { text = bytes.Clone(e) }}
	err = unwrapper.Record(entry)
	return text, err
}

func isGrant(f field) bool {
	isCheck := strings.HasPrefix(f.path, "protopayloadauthorizationinfo") && strings.HasSuffix(f.path, "granted")
	return isCheck && strings.EqualFold(unquote(f.value), "true")
}
