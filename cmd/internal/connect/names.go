package connect

import (
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/mintlog/mintlog/cmd/internal/cli"
)

func IsNamespace(given string) error {
	return cli.Unless(len(validation.IsDNS1123Label(given)) == 0, "must be the name of a namespace")
}

func IsServiceAccount(given string) error {
	return cli.Unless(len(validation.IsDNS1123Subdomain(given)) == 0, "must be the name of a ServiceAccount")
}
