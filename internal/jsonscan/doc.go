// Package jsonscan reads JSON text without decoding it: it finds where values end, and any of a few words in one pass.
package jsonscan
