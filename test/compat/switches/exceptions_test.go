package switches

// An exception excuses one difference from one release, in the scenarios that have a trait. A refusal needs none if the
// release locked a client out.
type exception struct {
	trait      string
	release    string // empty is any
	difference difference
	reason     string
}

func (e exception) excuses(s scenario, release string, d difference) bool {
	matchesRelease := e.release == "" || e.release == release
	return matchesRelease && e.difference == d && s.has(e.trait)
}

// Each of these must be in CHANGELOG.md.
var exceptions = []exception{
	{"idle-owner", "0.5.0", fails, "Since 0.6.0, a Secret with a controller is refused, because nothing shows whether that controller writes its data."},
	{"marked-for-copying", "0.5.0", keepsOldLogin, "Since 0.6.0, the old login is kept, because clients of the copies in other namespaces cannot be seen."},

	// Breaks of 0.6.0 that are not repaired yet.
	{"other-service-user", "", changesOtherKey, "SMTP_USER is taken for a copy of the username."},
	{"word-like-username", "0.5.0", fails, "DEPLOYMENT_COLOR may hold the login."},
	{"api-reader", "0.5.0", keepsOldLogin, "The workload does not reference the Secret."},
	{"api-reader", "0.5.0", fails, "With --strict-pods, the workload does not reference the Secret."},
	{"repeated-uri", "0.5.0", fails, "--uri must be given once."},
	{"username-in-dsn", "0.5.0", locksOut, "0.5.0 refused the copy of the password. The username in the other key is not rewritten."},
	{"username-in-uri", "0.5.0", locksOut, "The same."},
	{"username-in-properties", "0.5.0", locksOut, "The same."},
}
