package engines

import (
	"context"
	"crypto/rand"
	"crypto/sha512"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

// RabbitMQ is one node with the management plugin and an epmd of its own.
type RabbitMQ struct {
	tlsServer
	epmd                      *process.Process
	plainPort, managementPort string
	password                  string // of admin
}

// Start installs and starts the server.
func (r *RabbitMQ) Start(ctx context.Context) error {
	var epmdPort, clusterPort string
	if err := errors.Join(r.prepare(ctx, "rabbitmq-server=4"), freePorts(&r.plainPort, &r.managementPort, &epmdPort, &clusterPort)); err != nil {
		return err
	}
	r.password = rand.Text()
	err := errors.Join(r.write("enabled_plugins", "[rabbitmq_management]."), r.write("rabbitmq.conf", strings.Join([]string{
		"listeners.tcp.1 = " + host + ":" + r.plainPort, "listeners.ssl.1 = " + r.Address(),
		"ssl_options.certfile = " + r.path("server.pem"), "ssl_options.keyfile = " + r.path("server.pem"), "ssl_options.verify = verify_none",
		"management.tcp.ip = " + host, "management.tcp.port = " + r.managementPort, "distribution.listener.interface = " + host,
		"default_user = admin", "default_pass = " + r.password, "",
	}, "\n")))
	if err != nil {
		return err
	}
	// Otherwise Erlang starts an epmd that listens on all interfaces and outlives the test.
	r.epmd, err = process.Start(ctx, process.Options{
		Name: "epmd", Path: r.installed("epmd"), Arguments: []string{"-address", host, "-port", epmdPort},
		LogFile: r.path("epmd.log"), Credential: r.owner, Ready: process.Listens(host + ":" + epmdPort),
	})
	if err != nil {
		return err
	}
	return r.start(ctx, process.Options{
		Name: "RabbitMQ", Path: r.path("env/lib/rabbitmq/sbin/rabbitmq-server"),
		Environment: []string{
			"HOME=" + r.path(), "PATH=" + r.installed("") + ":" + os.Getenv("PATH"), "ERL_EPMD_ADDRESS=" + host, "ERL_EPMD_PORT=" + epmdPort,
			"ERL_AFLAGS=-start_epmd false -kernel inet_dist_use_interface {127,0,0,1}",
			"RABBITMQ_NODENAME=rabbit@localhost", "RABBITMQ_DIST_PORT=" + clusterPort, "RABBITMQ_LOGS=-", "RABBITMQ_LOG_BASE=" + r.path(),
			"RABBITMQ_MNESIA_BASE=" + r.path("data"), "RABBITMQ_CONFIG_FILE=" + r.path("rabbitmq.conf"),
			"RABBITMQ_ENABLED_PLUGINS_FILE=" + r.path("enabled_plugins"),
			"RUNNING_UNDER_SYSTEMD=true", // the script then executes the server in its own place, so that it gets our signals
		},
		Ready: func(ctx context.Context) error {
			_, err := r.Version(ctx)
			return errors.Join(err, process.Listens(r.Address())(ctx))
		},
		ReadyWithin: 2 * time.Minute,
	})
}

func (r *RabbitMQ) Stop() error {
	if r.epmd != nil {
		defer r.epmd.Kill()
	}
	return r.tlsServer.Stop()
}

func (r *RabbitMQ) Version(ctx context.Context) (string, error) {
	var overview struct {
		Version string `json:"rabbitmq_version"`
	}
	body, err := r.manage(ctx, http.MethodGet, "overview", "")
	err = errors.Join(err, json.Unmarshal(body, &overview))
	return overview.Version, err
}

// Apply sends a salted SHA-512 to the management API, as the messaging topology operator does. No password policy applies to a hash.
func (r *RabbitMQ) Apply(ctx context.Context, username, stored string) error {
	salt := rand.Text()[:4]
	sum := sha512.Sum512([]byte(salt + stored))
	hash := base64.StdEncoding.EncodeToString(append([]byte(salt), sum[:]...))
	user := fmt.Sprintf(`{"password_hash": %q, "hashing_algorithm": "rabbit_password_hashing_sha512", "tags": ""}`, hash)
	for _, put := range [][2]string{{"vhosts/shop", "{}"}, {"users/" + username, user}, {"permissions/shop/" + username, `{"configure": "", "write": "", "read": ".*"}`}} {
		if _, err := r.manage(ctx, http.MethodPut, put[0], put[1]); err != nil {
			return err
		}
	}
	return nil
}

// Login opens the virtual host "shop". Users have no access to the default one.
func (r *RabbitMQ) Login(_ context.Context, username, password string) error {
	connection, err := amqp.Dial(fmt.Sprintf("amqp://%s:%s@%s:%s/shop", username, password, host, r.plainPort))
	if errors.Is(err, amqp.ErrCredentials) {
		return ErrRefused
	}
	if err != nil {
		return err
	}
	return connection.Close()
}

func (r *RabbitMQ) manage(ctx context.Context, method, path, body string) ([]byte, error) {
	return requestJSON(ctx, method, fmt.Sprintf("http://admin:%s@%s:%s/api/%s", r.password, host, r.managementPort, path), body)
}

func requestJSON(ctx context.Context, method, url, body string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode >= http.StatusMultipleChoices {
		return nil, fmt.Errorf("%s %s: %s", method, request.URL.Path, response.Status)
	}
	return io.ReadAll(response.Body)
}
