// Package search finds one cluster's rows for a question: events, changes, watermarks, and the extent of the archive.
//
// It only reads. With keys, it calls a row signed only if a seal by one of them lists its digest. That vouches for the
// rows that it returns, and not for their completeness, which package checker establishes.
package search
