package login

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
)

// httpLogin needs no permission on the page: if a wrong password gets 401, then a redirect, 403 or 404 follows a login.
func httpLogin(ctx context.Context, a Account, password string) result {
	status, _, err := httpGet(ctx, a, password, "")
	switch {
	case err != nil:
		return a.connectionFailed(err)
	case status == http.StatusUnauthorized:
		return wrongPassword
	case status < http.StatusBadRequest, status == http.StatusForbidden, status == http.StatusNotFound:
		return success
	}
	return a.unexpectedStatus(status)
}

// httpUnknownUser is a control that does not count against the limit of failed logins of a real user.
func httpUnknownUser(ctx context.Context, a Account, password string) result {
	a.Username = unknownUsername()
	return httpLogin(ctx, a, password)
}

// clickHouseRefusal matches the codes for an unknown user and a wrong password, whose HTTP status depends on the version.
var clickHouseRefusal = regexp.MustCompile(`^Code: (192|193|516)\b`)

// clickHouseLogin sends a query, because ClickHouse serves its root page to anyone.
func clickHouseLogin(ctx context.Context, a Account, password string) result {
	status, body, err := httpGet(ctx, a, password, "query=SELECT+1")
	switch {
	case err != nil:
		return a.connectionFailed(err)
	case status == http.StatusOK:
		return success
	case status == http.StatusUnauthorized, clickHouseRefusal.Match(body):
		return wrongPassword
	}
	return a.unexpectedStatus(status)
}

func (a Account) unexpectedStatus(status int) result {
	return result{undecided, fmt.Sprintf("%s returned HTTP status %d", a.Address(), status)}
}

// httpGet returns the start of a response. It uses no proxy and follows no redirect, so only the address gets the password.
func httpGet(ctx context.Context, a Account, password, query string) (status int, body []byte, err error) {
	target := url.URL{Scheme: "http", Host: a.Address(), Path: a.Path, RawQuery: query}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, target.String(), nil)
	if err != nil {
		return 0, nil, err
	}
	if a.TLS != nil {
		request.URL.Scheme = "https"
		if a.TLS.ServerName != a.Host { // --tls-name also selects the virtual host
			request.Host = a.TLS.ServerName
		}
	}
	request.SetBasicAuth(a.Username, password)
	response, err := (&http.Transport{TLSClientConfig: a.TLS, DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return 0, nil, err
	}
	body, err = io.ReadAll(io.LimitReader(response.Body, 16))
	return response.StatusCode, body, errors.Join(err, response.Body.Close())
}
