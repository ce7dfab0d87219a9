// Package format defines what the archive stores and signs: the row of an event and its digest, seals, watermarks, gap
// rows, the envelope of a batch, and the keys. Change rows are in internal/change.
//
// It reaches no server. An event and a key give the same row and digest in every release, and a seal or envelope of a
// newer version is ErrNewerFormat. Together with package checker, it is all that an audit of "mintlog verify" must read.
package format
