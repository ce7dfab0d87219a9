// Package deriver keeps the change rows equal to what follows from the signed events.
//
// It compares periods of the archive with their rows, and writes what is missing through the Writer interface, which is its
// only access to the chain of batches. It announces a period only after it has found all of its rows in VictoriaLogs.
package deriver
