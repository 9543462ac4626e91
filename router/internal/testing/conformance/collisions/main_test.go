// These tests run routers whose name hash has two bits, so that nearly all procedures and topics collide. Colliding names must still
// be separate procedures and topics.

package collisions_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/namehash"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestMain(m *testing.M) {
	namehash.Cut(2)
	suite.Main(m)
}

// names is how many URIs a test uses in each realm: several for each value of the hash.
const names = 12

// realms lists the names of the realms that the documents in twoRealms declare.
var realms = []string{routertest.Realm, "other"}

var twoRealms = routertest.OpenRealm + "---" + strings.ReplaceAll(routertest.OpenRealm, routertest.Realm, "other")

func uri(i int) string { return fmt.Sprintf("com.example.n%d", i) }

func join(t *testing.T, c *routertest.Cluster, replica int, realm string) *wamptest.Client {
	t.Helper()
	client, err := wamptest.Enter(t, c.Dial(replica, wamp.MessagePack), wamptest.Hello(realm, wamp.MessagePack), nil)
	if err != nil {
		t.Fatal(err)
	}
	return client
}

// answerWith registers a procedure that answers every call with a text.
func answerWith(t *testing.T, callee *wamptest.Client, uri string, options map[string]any, text string) wamp.ID {
	t.Helper()
	id, err := callee.Register(uri, options, func(m *wamptest.Message) { callee.Yield(m, text) })
	if err != nil {
		t.Fatalf("registering %s: %v", uri, err)
	}
	return id
}

// outcome returns the first argument of a result, or the URI of an error.
func outcome(result *wamptest.Message, err error) any {
	switch {
	case err != nil:
		return wamptest.URI(err)
	case len(result.Args) == 0:
		return nil
	}
	return result.Args[0]
}

// expect fails the test unless got and want print the same. It compares texts because decoding changes the types of
// numbers.
func expect(t *testing.T, what string, got, want any) {
	t.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("%s: got %v, want %v", what, got, want)
	}
}
