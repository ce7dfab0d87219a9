// Package archivetest has the events, keys and servers that the tests of the archive's packages share.
package archivetest
