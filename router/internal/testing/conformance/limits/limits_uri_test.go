package limits_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// badURIs lists URIs that the limits of smallURIs forbid, with the expected error text.
var badURIs = []struct{ name, uri, says string }{
	{"too long", "com." + strings.Repeat("x", 300), "has 304 bytes, and this router allows 300 (limits.uriLength)"},
	{"too many components", "com" + strings.Repeat(".x", 8), "has 9 components, and this router allows 8 (limits.uriComponents)"},
	{"direction mark", "com.\u202eelpmaxe", `has the character \u202e`},
	{"control character", "com.\x1b[31m", `has the character \x1b`},
}

func smallURIs(c *router.DevConfig) {
	c.Configure = func(_ int, c *v1alpha1.RouterConfiguration) {
		c.Limits.URILength, c.Limits.URIComponents = new(int32(300)), new(int32(8))
	}
}

// Any request is refused if its URI is too long, has too many components, or contains invisible characters. The session continues.
func TestURILimits(t *testing.T) {
	t.Parallel()
	dev := suite.Start(t, 1, smallURIs)
	c := suite.Join(t, dev, 0)
	if _, err := c.Register(suite.URI, nil, func(m *wamptest.Message) { c.Fail(m, m.Args[0].(string)) }); err != nil {
		t.Fatal(err)
	}
	for name, request := range map[string]func(uri string) error{
		"CALL":               func(uri string) error { _, err := c.Call(uri); return err },
		"REGISTER":           func(uri string) error { _, err := c.Register(uri, nil, nil); return err },
		"REGISTER a prefix":  func(uri string) error { _, err := c.Register(uri, match("prefix"), nil); return err },
		"REGISTER a pattern": func(uri string) error { _, err := c.Register(uri, match("wildcard"), nil); return err },
		"SUBSCRIBE":          func(uri string) error { _, err := c.Subscribe(uri, nil); return err },
		"PUBLISH": func(uri string) error {
			_, err := c.Publish(uri, map[string]any{"acknowledge": true})
			return err
		},
		"ERROR of a callee":   func(bad string) error { _, err := c.Call(suite.URI, bad); return err },
		"registration lookup": func(uri string) error { _, err := c.Call("wamp.registration.lookup", uri); return err },
		"registration match":  func(uri string) error { _, err := c.Call("wamp.registration.match", uri); return err },
		"subscription lookup": func(uri string) error { _, err := c.Call("wamp.subscription.lookup", uri); return err },
		"subscription match":  func(uri string) error { _, err := c.Call("wamp.subscription.match", uri); return err },
		"topic of a testament": func(uri string) error {
			_, err := c.Call("wamp.session.add_testament", uri, []any{}, map[string]any{})
			return err
		},
		"reason to kill a user": func(uri string) error { _, err := c.Call("wamp.session.kill_by_authid", "nobody", uri); return err },
	} {
		for _, bad := range badURIs {
			err := request(bad.uri)
			var refused *wamptest.Err
			if !errors.As(err, &refused) || refused.URI != wamp.ErrInvalidURI || len(refused.Args) == 0 || !strings.Contains(refused.Args[0].(string), bad.says) {
				t.Errorf("%s with a URI that is or has a %s: got %v, want %s %q", name, bad.name, err, wamp.ErrInvalidURI, bad.says)
			}
		}
	}
	longest := "com." + strings.Repeat("x", 296)
	if _, err := c.Register(longest, nil, nil); err != nil {
		t.Errorf("a URI as long as the limit is refused: %v", err)
	}
}

func match(how string) map[string]any { return map[string]any{"match": how} }

// An invalid URI in HELLO or GOODBYE is answered with ABORT.
func TestURILimitsWithoutSession(t *testing.T) {
	t.Parallel()
	dev := suite.Start(t, 1, smallURIs)
	for _, bad := range badURIs {
		t.Run(bad.name, func(t *testing.T) {
			conn := suite.Dial(t, dev.Routers[0], wamp.JSON)
			_ = conn.Send(wamptest.Hello(bad.uri, wamp.JSON))
			expectAbort(t, conn, wamp.ErrInvalidURI, bad.says)
		})
	}
	for _, bad := range badURIs[:2] {
		t.Run("GOODBYE "+bad.name, func(t *testing.T) {
			conn := suite.Dial(t, dev.Routers[0], wamp.CBOR)
			_ = conn.Send(wamptest.Hello("realm1", wamp.CBOR))
			_ = conn.Send(&wamp.Message{Type: wamp.Goodbye, URI: bad.uri})
			expectAbort(t, conn, wamp.ErrInvalidURI, bad.says)
		})
	}
}
