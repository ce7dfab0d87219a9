// Driver runs one switch for each setup on standard input, and prints the results. It uses only the Go API that releases
// share, so that it builds against each of them.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/mint/client/rotation"
)

// A setup is a namespace in which the first login has a password and the second one has none.
type setup struct {
	Usernames   [2]string
	Secrets     map[string]*corev1.Secret // the target is db
	ConfigMaps  map[string]*corev1.ConfigMap
	Deployments map[string]*appsv1.Deployment
	Restart     []string
	// Options has further fields of rotation.Options. A release ignores those that it lacks.
	Options json.RawMessage
}

type result struct {
	Error   string
	Output  []string
	Data    map[string][]byte
	Revoked bool // the first login
}

func main() {
	var setups []setup
	if err := json.NewDecoder(os.Stdin).Decode(&setups); err != nil {
		fail(err)
	}
	results := make([]result, len(setups))
	for i, s := range setups {
		results[i] = run(s)
	}
	if err := json.NewEncoder(os.Stdout).Encode(results); err != nil {
		fail(err)
	}
}

func fail(err error) {
	fmt.Fprintln(os.Stderr, err)
	os.Exit(1)
}

func run(s setup) (r result) {
	options := rotation.Options{
		Namespace: "shop", Credentials: credentials, Secret: target,
		Progress: func(line string) { r.Output = append(r.Output, line) },
		LoginCheck: func(v1alpha1.CredentialSpec) (rotation.LoginFunc, error) {
			return func(context.Context, string) error { return nil }, nil
		},
	}
	if err := json.Unmarshal(s.Options, &options); err != nil {
		fail(err)
	}
	for _, name := range s.Restart {
		workload, err := rotation.ParseWorkload("deploy/" + name)
		if err != nil {
			fail(err)
		}
		options.Restart = append(options.Restart, workload)
	}
	server := newNamespace(s)
	config := &rest.Config{Host: "http://127.0.0.1", Transport: server, QPS: -1, ContentConfig: rest.ContentConfig{ContentType: "application/json"}}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if err := rotation.Switch(ctx, config, options); err != nil {
		r.Error = err.Error()
	}
	r.Data, r.Revoked = s.Secrets[target].Data, server.accounts[0].origin == v1alpha1.OriginRevoked
	return r
}
