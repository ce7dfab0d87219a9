package definition

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
)

const maxUsername = 253

var usernamePattern = regexp.MustCompile(`^[-._a-zA-Z0-9]+$`)

func checkUsername(username string) error {
	switch {
	case username == "":
		return errors.New("its username is empty")
	case len(username) > maxUsername:
		return fmt.Errorf("its username has %d characters, more than the %d that are allowed", len(username), maxUsername)
	case !usernamePattern.MatchString(username):
		return errors.New("its username must contain only letters, digits, '-', '.' and '_'")
	case username == "." || strings.HasPrefix(username, ".."):
		return errors.New("its username must not be '.' or begin with '..'")
	}
	return nil
}
