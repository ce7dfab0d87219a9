// Package timing has the time ranges and the pauses that all packages of the archive use. It knows nothing of the archive.
package timing
