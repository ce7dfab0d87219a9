package planner

import (
	"slices"
	"time"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/internal/consumer"
	"github.com/mintlog/mintlog/internal/targetref"
)

// An Observation is what a run has read. The Secret did not change while the rest was read.
type Observation struct {
	Now         time.Time
	Target      Target
	Logins      [2]Login
	Pods        []Pod      // those that have not terminated
	PodsUnknown bool       // the caller may not list them
	Workloads   []Workload // those of Request.Workloads that exist
	Deleted     []string   // those of Request.Restart that do not
}

// A Target is the Secret. A missing Secret is an empty one.
type Target struct {
	Record
	Username    string
	HasPassword bool
	PasswordAt  time.Time // not before the last write of the password; zero if unknown
	Modified    bool      // it no longer holds what was written for Active
	Doubt       string    // another reason why its data may be invalid
	Rollback    *Rollback
	Controller  string // what else writes its data
	Copied      bool   // it is marked for copying to other namespaces
	// StaleKeys are the keys that hold Previous while a switch is unfinished.
	StaleKeys []string
	// Doubts are those about its keys, its other writers and the privileges of a login that is about to be written to it.
	Doubts []consumer.Doubt
}

// A Rollback describes the copy of the data that an unfinished switch overwrote.
type Rollback struct{ MintID, Username, Digest string }

// A Login is one of the two credentials.
type Login struct {
	Password          // the newest operation
	History  []string // the IDs of all operations
	// Issued means that somebody may know the password. MayBeInUse also doubts restored accounts.
	Issued, MayBeInUse           bool
	Minted, Revoked, Overwritten bool
	Unapplied                    string        // why the engine has not applied the password, if it reports that
	Declared                     targetref.Ref // the Secret of its declared rotation, if any
	// Sessions is nil until a step has asked for it.
	Sessions *Sessions
}

// Access is how a pod reads the login from the Secret.
type Access int

const (
	NoAccess Access = iota
	Mounted         // files, which it may or may not reload
	Pinned          // environment variables or subPath, which never change in a running container
)

// Containers says what may keep the containers of a pod from getting a whole login.
type Containers struct {
	OnlyPassword []Half
	Doubts       []consumer.Doubt
	Unread       []string // the ConfigMaps and Secrets that the run may not search for a username
	// ProxyKey is a key of the Secret with which a proxy in another pod checks logins.
	ProxyKey string
}

// A Half is a container that would combine a new password with a username from elsewhere.
type Half struct{ Container, Remedy string }

// A Pod is a possible client.
type Pod struct {
	Name        string
	Owner       string // KIND/NAME, or empty
	Restartable bool   // the owner is of a kind that can be restarted
	Access      Access
	Containers  Containers
	OtherLogin  bool // it may take a login from elsewhere
	Node        string
	Ready       bool
	Declared    bool   // its annotation says that it keeps no login
	Token       string // see Record.Token
	Unscheduled bool   // it has read nothing yet
	Terminating bool
	Started     time.Time // not after its first read, in whole seconds
	LastRead    time.Time // zero if it may read again
	AfterWrite  bool      // it did not exist when this run wrote the Secret

	OtherKeys   []string          // the keys that it reads and that hold no login
	OtherTokens map[string]string // its tokens for the other Secrets that it reads
}

func (p *Pod) String() string {
	if p.Owner == "" {
		return "pod/" + p.Name
	}
	return "pod/" + p.Name + " of " + p.Owner
}

// restartedFor reports whether the pod's token shows that the Secret held the current password of l.
func (p *Pod) restartedFor(l *Login) bool { return annotation.RestartedFor(p.Token, l.ID) }

// A Workload is a Deployment, StatefulSet or DaemonSet.
type Workload struct {
	Name        string // KIND/NAME
	Token       string // of its pod template
	Reads       bool   // its pod template reads the login from the Secret
	Containers  Containers
	OtherLogin  bool // its pod template may take a login from elsewhere
	Paused      bool
	Interrupted bool   // it has no pod for a moment during a restart
	Manual      bool   // its strategy does not replace every pod
	Rollout     string // why the rollout is incomplete
	Failed      bool   // the rollout exceeded its progress deadline
}

// Workloads returns the workloads that an observation must include.
func (r *Request) Workloads(record *Record, pods []Pod) []string {
	names := slices.Clone(r.Restart)
	add := func(name string) {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	for _, name := range record.Restart {
		add(name)
	}
	for i := range pods {
		if p := &pods[i]; r.auto() && p.Restartable && p.Access != NoAccess && !p.Terminating {
			add(p.Owner)
		}
	}
	return names
}
