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
}
