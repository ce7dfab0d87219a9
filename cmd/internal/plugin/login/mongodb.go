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
	return mongoCommand(ctx, a, options.Client().SetAuth(credential), "ping", mongoAuthenticationFailed)
}

// mongoAnonymous detects a server without access control, which still checks the passwords that it is sent.
func mongoAnonymous(ctx context.Context, a Account, _ string) result {
	return mongoCommand(ctx, a, options.Client(), "listDatabases", mongoUnauthorized)
}

func mongoCommand(ctx context.Context, a Account, config *options.ClientOptions, command string, refusalCode int32) result {
	if _, err := a.dial(ctx); err != nil { // the driver would retry, and report only a timeout
		return a.connectionFailed(err)
	}
	// A direct connection never follows the server's list of replicas to another address.
	client, err := mongo.Connect(config.SetHosts([]string{a.Address()}).SetDirect(true).SetTLSConfig(a.TLS).SetDisableOCSPEndpointCheck(true))
	if err != nil {
		return result{misconfigured, err.Error()}
	}
	defer func() { _ = client.Disconnect(ctx) }()
	err = client.Database("admin").RunCommand(ctx, bson.M{command: 1}).Err()
	reply, _ := errors.AsType[mongo.CommandError](err)
	switch {
	case err == nil:
		return success
	case reply.Code == refusalCode:
		return wrongPassword
	case reply.Code != 0:
		return result{undecided, reply.Error()}
	}
	return a.connectionFailed(err)
}
