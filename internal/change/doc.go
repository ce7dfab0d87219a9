// Package change selects password changes from audit events, defines the row that the archiver derives for each, and
// compares derived rows with stored ones. It depends on neither the archive nor the stream, so the offline commands can use it.
package change
