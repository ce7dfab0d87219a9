package engines

import (
	"context"
	"crypto/rand"
	"errors"
	"net"
	"strings"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

// MongoDB is a standalone mongod with access control.
type MongoDB struct {
	tlsServer
	root options.Credential
}

// Start installs and starts the server.
func (m *MongoDB) Start(ctx context.Context) error {
	if err := m.prepare(ctx, "mongodb=8"); err != nil {
		return err
	}
	err := errors.Join(m.makeFolder(m.path("data")), m.start(ctx, process.Options{
		Name: "MongoDB", Path: m.installed("mongod"), Ready: process.Listens(m.Address()),
		Arguments: []string{"--auth", "--dbpath=data", "--bind_ip=" + host, "--port=" + m.port, "--nounixsocket", "--tlsMode=allowTLS",
			"--tlsCertificateKeyFile=server.pem", "--tlsCAFile=ca.crt", "--tlsAllowConnectionsWithoutCertificates"},
	}))
	if err != nil {
		return err
	}
	m.root = options.Credential{Username: "root", Password: rand.Text()}
	return m.command(ctx, nil, userCommand("createUser", "root", m.root.Password, "root")) // the first user needs no login
}

func userCommand(verb, username, password, role string) bson.D {
	return bson.D{{Key: verb, Value: username}, {Key: "pwd", Value: password}, {Key: "roles", Value: bson.A{role}}}
}

func (m *MongoDB) Version(ctx context.Context) (string, error) {
	output, err := m.run(ctx, m.installed("mongod"), "--version")
	version, _, _ := strings.Cut(output, "\n")
	return version, err
}

// Apply has the server derive SCRAM credentials from the value. MongoDB's operator derives them itself.
func (m *MongoDB) Apply(ctx context.Context, username, stored string) error {
	err := m.command(ctx, &m.root, userCommand("updateUser", username, stored, "read"))
	if reply, _ := errors.AsType[mongo.CommandError](err); reply.Name == "UserNotFound" {
		return m.command(ctx, &m.root, userCommand("createUser", username, stored, "read"))
	}
	return err
}

func (m *MongoDB) Login(ctx context.Context, username, password string) error {
	err := m.command(ctx, &options.Credential{Username: username, Password: password}, bson.M{"dbStats": 1})
	if err != nil && strings.Contains(err.Error(), "AuthenticationFailed") {
		return ErrRefused
	}
	return err
}

// AdmitAnyone restarts the server without access control.
func (m *MongoDB) AdmitAnyone(ctx context.Context) error {
	return errors.Join(m.process.Stop(), m.process.ReplaceArgument("--auth", "--noauth"), m.process.Restart(ctx))
}

func (m *MongoDB) command(ctx context.Context, as *options.Credential, command any) error {
	config := options.Client().SetHosts([]string{m.Address()}).SetDirect(true)
	config.Auth = as
	client, err := mongo.Connect(config)
	if err != nil {
		return err
	}
	return errors.Join(client.Database("admin").RunCommand(ctx, command).Err(), client.Disconnect(ctx))
}

// StartArbiter starts a replica set beside the server, and returns the address of its arbiter. Both end with ctx.
func (m *MongoDB) StartArbiter(ctx context.Context) (string, error) {
	var members bson.A
	var addresses []string
	for id, name := range []string{"member", "arbiter"} {
		var port string
		if err := errors.Join(freePorts(&port), m.makeFolder(m.path(name))); err != nil {
			return "", err
		}
		address := net.JoinHostPort(host, port)
		started, err := process.Start(ctx, process.Options{
			Name: name, Path: m.installed("mongod"), Ready: process.Listens(address), LogFile: m.path(name + ".log"), Directory: m.path(), Credential: m.owner,
			Arguments: []string{"--replSet=set", "--dbpath=" + name, "--bind_ip=" + host, "--port=" + port, "--nounixsocket"},
		})
		if err != nil {
			return "", err
		}
		context.AfterFunc(ctx, func() { _ = started.Stop() })
		members = append(members, bson.M{"_id": id, "host": address, "arbiterOnly": name == "arbiter"})
		addresses = append(addresses, address)
	}
	client, err := mongo.Connect(options.Client().SetHosts(addresses[:1]).SetDirect(true))
	if err != nil {
		return "", err
	}
	initiate := bson.M{"replSetInitiate": bson.M{"_id": "set", "members": members}}
	return addresses[1], errors.Join(client.Database("admin").RunCommand(ctx, initiate).Err(), client.Disconnect(ctx))
}
