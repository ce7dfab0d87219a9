package match

// A Corroboration is what a reader learns about a request by comparing its whole listing with the account's history and
// with the coverage of its source.
type Corroboration struct {
	Listed     bool // an entry of the history is this request's
	Attributed bool // that entry names a user
	Uncovered  bool // the source may lack the request's commit
}

// Corroborate decides the effect of an *attribution.Change again, with what a reader has found out. Package attribution
// sets it: a method would be public API that no other module can call.
var Corroborate func(change any, found Corroboration)
