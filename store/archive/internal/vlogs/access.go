package vlogs

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strconv"
	"strings"
)

// Access selects a VictoriaLogs tenant and the credentials for it. The files are read for every request, so a rotated
// Secret takes effect without a restart.
type Access struct {
	Tenant          Tenant
	BearerTokenFile string
	Username        string
	PasswordFile    string
	// InsertURL receives the inserts if the archive's URL serves only queries, as vlselect may.
	InsertURL string
}

// A Tenant is a VictoriaLogs tenant. The zero value is the default tenant.
type Tenant struct{ Account, Project uint32 }

// ParseTenant reads ACCOUNT or ACCOUNT:PROJECT. The empty string is the default tenant.
func ParseTenant(text string) (Tenant, error) {
	if text == "" {
		return Tenant{}, nil
	}
	var ids [2]uint32
	for i, field := range strings.SplitN(text, ":", len(ids)) {
		id, err := strconv.ParseUint(field, 10, 32)
		if err != nil {
			return Tenant{}, errors.New("must be a numeric ACCOUNT or ACCOUNT:PROJECT, such as 12:0")
		}
		ids[i] = uint32(id)
	}
	return Tenant{ids[0], ids[1]}, nil
}

// apply sets the headers on the request, not in a transport: net/http then withholds the credentials when it follows a
// redirect to another host.
func (a Access) apply(request *http.Request) error {
	request.Header.Set("AccountID", fmt.Sprint(a.Tenant.Account))
	request.Header.Set("ProjectID", fmt.Sprint(a.Tenant.Project))
	switch {
	case a.BearerTokenFile != "":
		token, err := readCredential(a.BearerTokenFile)
		if err != nil {
			return err
		}
		request.Header.Set("Authorization", "Bearer "+token)
	case a.PasswordFile != "":
		password, err := readCredential(a.PasswordFile)
		if err != nil {
			return err
		}
		request.SetBasicAuth(a.Username, password)
	}
	return nil
}

func readCredential(path string) (string, error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return "", fmt.Errorf("read the VictoriaLogs credentials: %w", err)
	}
	line := strings.TrimRight(string(content), "\r\n")
	if line == "" || strings.ContainsAny(line, "\r\n") {
		return "", fmt.Errorf("read the VictoriaLogs credentials: %s must contain exactly one line", path)
	}
	return line, nil
}

// CheckInsert returns an error if VictoriaLogs refuses inserts. It stores nothing.
func (a *Client) CheckInsert(ctx context.Context) error {
	response, err := a.ask(ctx, "insert", "/insert/jsonline", http.Header{"Content-Type": {"application/stream+json"}}, []byte{})
	if err != nil {
		return err
	}
	return response.Body.Close()
}

// WithAccess returns a copy of the client that uses the given tenant and credentials.
func (a Client) WithAccess(access Access) Client {
	a.access = access
	return a
}
