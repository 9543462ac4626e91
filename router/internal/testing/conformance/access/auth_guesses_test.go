package access_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Repeated failed logins are answered with a delay and counted in a metric. Correct logins and logins with other authids are
// not delayed.
func TestWrongLoginsAreDelayed(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "realm.yaml")
	if err := os.WriteFile(file, []byte(guarded), 0o600); err != nil {
		t.Fatal(err)
	}
	dev := suite.Start(t, 1, func(c *router.DevConfig) { c.Documents = []string{file} })
	logIn := func(name, ticket string) error {
		_, err := wamptest.LogIn(t, suite.Dial(t, dev.Routers[0], wamp.MessagePack), "realm1", wamptest.WithTicket(name, ticket))
		return err
	}
	for range 5 {
		if err := logIn("ann", "guessed"); wamptest.URI(err) != wamp.ErrAuthenticationDenied {
			t.Fatalf("login with a wrong ticket: got error %v, want %v", err, wamp.ErrAuthenticationDenied)
		}
	}
	for _, name := range []string{"ann", "bob"} {
		if err := logIn(name, "of "+name); err != nil {
			t.Errorf("logging in as %s with the correct ticket: %v", name, err)
		}
	}
	if err := logIn("bob", "guessed"); err == nil {
		t.Error("the login of bob with a wrong ticket succeeded, want a refusal")
	}
	suite.Join(t, dev, 0)
	suite.Metric(t, dev.Routers[0], "wamp_router_authentications_delayed_total 2")
}

// In development mode, failed logins are answered at once, so that the tests of an application do not wait.
func TestWrongLoginsInDevelopment(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "realm.yaml")
	if err := os.WriteFile(file, []byte(guarded), 0o600); err != nil {
		t.Fatal(err)
	}
	dev := suite.Start(t, 1, func(c *router.DevConfig) { c.Documents, c.PromptRefusals = []string{file}, true })
	for range 20 {
		_, err := wamptest.LogIn(t, suite.Dial(t, dev.Routers[0], wamp.MessagePack), "realm1", wamptest.WithTicket("ann", "guessed"))
		if wamptest.URI(err) != wamp.ErrAuthenticationDenied {
			t.Fatalf("login with a wrong ticket: got error %v, want %v", err, wamp.ErrAuthenticationDenied)
		}
	}
	suite.Metric(t, dev.Routers[0], "wamp_router_authentications_delayed_total 0")
}
