// Package checker verifies an archive or an export against its seals, and the change rows against the signed events.
//
// It never writes, and imports neither the writer nor the deriver. It uses packages vlogs and search only to select and
// count rows, and trusts nothing that they return: each row is checked against a seal with the functions of package format.
// A difference is evidence of tampering, and whatever may have an honest cause is a doubt. Start reading at verify.go.
package checker
