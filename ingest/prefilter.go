package ingest

import (
	"bytes"

	"github.com/mintlog/mintlog/internal/jsonscan"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// A Selection says which events of a log are wanted.
type Selection struct {
	words    *jsonscan.Set          // a line without any is not decoded; nil: every line is
	excludes func(line []byte) bool // optional, and cheaper than decoding
	harmless func(text []byte) bool // optional: rules out an event that is truncated or too large
	matches  func(*event.Event) bool
}

var (
	kmsWord = jsonscan.Word{Text: event.KMSGroup, Rare: len("secret")}

	// Streamed selects the events that ingest publishes. It includes no read.
	Streamed = &Selection{
		words: jsonscan.NewSet(kmsWord,
			jsonscan.Word{Text: event.Group, Rare: len("credential")},
			jsonscan.Word{Text: attribution.CozystackGroup, Rare: len("co")},
			jsonscan.Word{Text: event.AccountSecretSuffix + `"`},
			jsonscan.Word{Text: "deletecollection", Rare: len("del")}),
		excludes: func(line []byte) bool { return !likely(line) && isOthers(line) },
		harmless: isHarmless,
		matches:  matches,
	}

	// SecretRequests selects every request for a Secret, a KMSSecret or a credential, at any stage.
	SecretRequests = &Selection{
		words: jsonscan.NewSet(kmsWord, jsonscan.Word{Text: `"secrets"`}, jsonscan.Word{Text: `"` + event.Resource + `"`}),
		matches: func(e *event.Event) bool {
			o := e.ObjectRef
			return o != nil && (o.Resource == "secrets" && o.APIGroup == "" || o.Resource == event.Resource || o.APIGroup == event.KMSGroup)
		},
	}

	// AllEvents selects, and so validates, every event.
	AllEvents = &Selection{matches: func(*event.Event) bool { return true }}
)

// NewSelection returns a Selection of the events that match. skip sees the text of each event just before it is decoded, and
// can spare that. harmless reports whether an event that is truncated or too large cannot match.
func NewSelection(matches func(*event.Event) bool, skip, harmless func(text []byte) bool) *Selection {
	return &Selection{excludes: skip, harmless: harmless, matches: matches}
}

// Matches reports whether a decoded event is selected.
func (s *Selection) Matches(e *event.Event) bool { return s.matches(e) }

func (s *Selection) isHarmless(text []byte) bool { return s.harmless != nil && s.harmless(text) }

// index returns an offset in the first line of b that can be selected, or len(b).
func (s *Selection) index(b []byte) int {
	if s.words == nil {
		return 0
	}
	return s.words.Index(b)
}

// couldBeOurs reports whether the event in line can be ours. It never says no to one that is.
func couldBeOurs(line []byte) bool { return Streamed.words.Contains(line) }

// eachCandidate calls found with every line of block, which ends in a line break, that could be ours, and with where in
// block it begins.
func eachCandidate(block []byte, found func(line []byte, at int)) {
	for hit := Streamed.index(block); hit < len(block); {
		start := bytes.LastIndexByte(block[:hit], '\n') + 1
		end := hit + bytes.IndexByte(block[hit:], '\n')
		found(block[start:end], start)
		hit = end + Streamed.index(block[end:])
	}
}
