package client

import (
	"errors"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

var errGoodbye = errors.New("both sides said GOODBYE")

// uris interns the error URIs that are common under faults.
var uris = map[string]string{}

func init() {
	for _, uri := range []string{
		wamp.ErrCanceled, wamp.ErrNoSuchProcedure, wamp.ErrUnavailable, wamp.ErrNoAvailableCallee,
		wamp.ErrNetworkFailure, wamp.ErrTimeout, wamp.ErrProcedureAlreadyExists,
	} {
		uris[uri] = uri
	}
}

// internURI returns an interned or copied URI, which stays valid after its frame's buffer is reused.
func internURI(uri string) string {
	if u, ok := uris[uri]; ok {
		return u
	}
	return strings.Clone(uri)
}
