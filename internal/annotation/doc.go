// Package annotation holds what the projector, which writes findings and direct writes to an account Secret, and the mint
// server, which shows them, must agree on. Released versions of verify recompute the history annotation and compare it byte
// for byte, so the stored form of a finding cannot change, and direct writes have an annotation of their own. It also
// has the annotations of a switch, which adopt, mint and revoke read too.
package annotation
