// Package vlogs is the HTTP client for VictoriaLogs: tenants and credentials, inserts, queries, and its retention and
// other limits. It knows nothing of mintlog's rows.
//
// A query returns every row or an error: it refuses partial responses, and splits a range that the server finds too long.
// No error contains a credential or an inserted line. VictoriaLogs reports success for rows that it drops, so whoever
// inserts must read them back.
package vlogs
