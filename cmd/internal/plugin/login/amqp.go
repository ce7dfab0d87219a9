package login

import (
	"cmp"
	"context"
	"errors"

	amqp "github.com/rabbitmq/amqp091-go"
)

func amqpLogin(ctx context.Context, a Account, password string) result {
	socket, err := a.dial(ctx)
	if err != nil {
		return a.connectionFailed(err)
	}
	auth := &explicitRefusal{amqp.PlainAuth{Username: a.Username, Password: password}, amqp.NewConnectionProperties()}
	connection, err := amqp.Open(socket, amqp.Config{
		SASL: []amqp.Authentication{auth}, Properties: auth.properties, Vhost: cmp.Or(a.Database, "/"), Locale: "en_US",
	})
	if err == nil {
		_ = connection.Close()
	}
	return a.amqpResult(err)
}

func (a Account) amqpResult(err error) result {
	reply, isAMQP := errors.AsType[*amqp.Error](err)
	switch {
	case err == nil:
		return success
	case errors.Is(err, amqp.ErrSASL):
		return a.unsupportedMethod(err)
	case !isAMQP || !reply.Server:
		return a.connectionFailed(err)
	case reply.Code == amqp.AccessRefused:
		return wrongPassword
	case reply.Code == amqp.NotAllowed: // the virtual host is opened after the login
		return a.databaseDenied(reply.Reason)
	}
	return result{undecided, reply.Error()}
}

// explicitRefusal asks RabbitMQ to reply to a wrong password. By default it closes the socket, as it would in a crash.
type explicitRefusal struct {
	amqp.PlainAuth
	properties amqp.Table
}

// Response is called after the client has overwritten the capabilities, and before it sends them.
func (e *explicitRefusal) Response() string {
	e.properties["capabilities"] = amqp.Table{"authentication_failure_close": true}
	return e.PlainAuth.Response()
}
