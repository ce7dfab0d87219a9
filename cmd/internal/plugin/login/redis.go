package login

import (
	"context"
	"errors"
	"strings"

	"github.com/gomodule/redigo/redis"
)

func redisLogin(ctx context.Context, a Account, password string) result {
	return a.redisResult(redisCommand(ctx, a, "AUTH", a.Username, password))
}

// redisAnonymous sends an administrator's command, so a default user that may only answer health checks passes.
func redisAnonymous(ctx context.Context, a Account, _ string) result {
	err := redisCommand(ctx, a, "ACL", "USERS")
	if _, replied := errors.AsType[redis.Error](err); replied {
		return wrongPassword
	}
	if err == nil {
		return result{accepted, `disable or restrict the user "default"`}
	}
	return a.redisResult(err)
}

func redisCommand(ctx context.Context, a Account, command string, arguments ...any) error {
	connection, err := a.dial(ctx)
	if err != nil {
		return err
	}
	_, err = redis.NewConn(connection, 0, 0).Do(command, arguments...)
	return err
}

func (a Account) redisResult(err error) result {
	reply, replied := errors.AsType[redis.Error](err)
	switch {
	case err == nil:
		return success
	case !replied:
		return a.connectionFailed(err)
	case strings.HasPrefix(reply.Error(), "WRONGPASS"):
		return wrongPassword
	}
	return result{undecided, a.Address() + " returned " + reply.Error()}
}
