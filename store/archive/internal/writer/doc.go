// Package writer moves events from the stream into VictoriaLogs, and owns the chain of batches, the watermarks and the gap rows.
//
// It acknowledges an event once that is in a sealed batch, and a batch once VictoriaLogs has had time to write it to disk
// and shows it. It records a gap before it gives up either. Batches wait in their own stream, which fixes their order across
// crashes and replicas. Change rows pass through the same stream, whose conditional append lets only one replica write a
// row. Their batches count no sealed rows, so 0.3.0 skips them.
package writer
