package routerstate

import (
	"context"
	"net/http"
	"net/url"

	"github.com/wamp-operator/wamp-operator/internal/view"
)

// read passes every line of the stream at an address to handle, until the stream ends, the context is done, or the router is
// silent for too long. It always returns an error.
func read[Line any](ctx context.Context, client *http.Client, address, token string, handle func(*Line)) error {
	parsed, err := url.Parse(address)
	if err != nil {
		return err
	}
	base := url.URL{Scheme: parsed.Scheme, User: parsed.User, Host: parsed.Host}
	return view.FollowStream(ctx, view.NewAdminClient(client, base.String(), token), parsed.RequestURI(), handle)
}
