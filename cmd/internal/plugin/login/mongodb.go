package login

import (
	"cmp"
	"context"
	"errors"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"
)

const (
	mongoUnauthorized         = 13
	mongoAuthenticationFailed = 18
)

func mongoLogin(ctx context.Context, a Account, password string) result {
	credential := options.Credential{AuthSource: cmp.Or(a.Database, "admin"), Username: a.Username, Password: password}
	reply, r := mongoCommand(ctx, a, options.Client().SetAuth(credential), "connectionStatus", mongoAuthenticationFailed)
	if r.verdict != accepted {
		return r
	}
	if _, err := reply.LookupErr("authInfo", "authenticatedUsers", "0"); err != nil { // the driver does not log in to an arbiter
		return result{undecided, a.Address() + " has not checked the password, as an arbiter never does: use the address of a member with data"}
	}
	return success
}

// mongoAnonymous detects a server without access control, which still checks the passwords that it is sent.
func mongoAnonymous(ctx context.Context, a Account, _ string) result {
	_, r := mongoCommand(ctx, a, options.Client(), "listDatabases", mongoUnauthorized)
	return r
}

func mongoCommand(ctx context.Context, a Account, config *options.ClientOptions, command string, refusalCode int32) (bson.Raw, result) {
	if _, err := a.dial(ctx); err != nil { // the driver would retry, and report only a timeout
		return nil, a.connectionFailed(err)
	}
	// A direct connection never follows the server's list of replicas to another address.
	client, err := mongo.Connect(config.SetHosts([]string{a.Address()}).SetDirect(true).SetTLSConfig(a.TLS).SetDisableOCSPEndpointCheck(true))
	if err != nil {
		return nil, result{misconfigured, err.Error()}
	}
	defer func() { _ = client.Disconnect(ctx) }()
	document, err := client.Database("admin").RunCommand(ctx, bson.M{command: 1}).Raw()
	reply, _ := errors.AsType[mongo.CommandError](err)
	switch {
	case err == nil:
		return document, success
	case reply.Code == refusalCode:
		return nil, wrongPassword
	case reply.Code != 0:
		return nil, result{undecided, reply.Error()}
	}
	return nil, a.connectionFailed(err)
}
