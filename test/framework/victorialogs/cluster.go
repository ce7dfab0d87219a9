package victorialogs

import (
	"strings"
	"testing"
)

// A Cluster is VictoriaLogs in cluster mode: a front end that serves inserts and queries, and two storage nodes.
type Cluster struct {
	Front   *Server
	Storage [2]*Server
}

// StartCluster starts the three processes. As with the VictoriaMetrics operator, only storage nodes get the retention.
func StartCluster(t testing.TB, retention string, frontFlags ...string) *Cluster {
	t.Helper()
	c := &Cluster{}
	for i := range c.Storage {
		c.Storage[i] = Start(t, "-retentionPeriod="+retention)
		frontFlags = append(frontFlags, "-storageNode="+strings.TrimPrefix(c.Storage[i].URL, "http://"))
	}
	c.Front = Start(t, frontFlags...)
	return c
}
