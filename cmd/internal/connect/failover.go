package connect

import (
	"os"
	"time"

	"k8s.io/client-go/rest"
)

// healthCheckSeconds replace client-go's defaults, with which a dead connection is noticed after 45 seconds. client-go
// reads them only from the environment.
var healthCheckSeconds = map[string]string{"HTTP2_READ_IDLE_TIMEOUT_SECONDS": "2", "HTTP2_PING_TIMEOUT_SECONDS": "3"}

// failOverQuickly makes a component leave a kube-apiserver whose node has died, and so closes no connection.
func failOverQuickly(config *rest.Config) error {
	for name, seconds := range healthCheckSeconds {
		if os.Getenv(name) != "" {
			continue
		}
		if err := os.Setenv(name, seconds); err != nil {
			return err
		}
	}
	config.Dial = redialer{lastTimeout: 30 * time.Second}.DialContext // as long as client-go waits
	return nil
}
