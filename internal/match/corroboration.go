package match

// A Corroboration is what a reader learns about a request by comparing its whole listing with the account's history and
// with the coverage of its source.
type Corroboration struct {
	Listed     bool // an entry of the history is this request's
	Attributed bool // that entry names a user
	Uncovered  bool // the source may lack the request's commit
}
