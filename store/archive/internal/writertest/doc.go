// Package writertest runs an archiver with its deriver for the tests of packages other than writer.
package writertest
