// Package deriver keeps the change rows equal to what follows from the signed events.
//
// It compares periods of the archive with their rows, and writes what is missing through the Writer interface, which is its
// only access to the chain of batches. It announces a period only after a comparison has found no row missing.
package deriver
