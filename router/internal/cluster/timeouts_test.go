package cluster

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A call gets the declared timeout of the procedure or pattern that receives it. The declaration of another matching pattern does not
// apply.
func TestTimeoutIsThatOfTheProcedureThatGetsTheCall(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := startStandalone(t)
		realm := n.Realm("realm1")
		expect := func(when string, want map[string]time.Duration) {
			t.Helper()
			if timed := when != "nothing declared" && when != "nothing declared any more"; realm.HasTimeouts() != timed {
				t.Errorf("%s: HasTimeouts = %v, want %v", when, realm.HasTimeouts(), timed)
			}
			for uri, most := range want {
				if got := realm.Timeout(uri); got != most {
					t.Errorf("%s: Timeout(%s) = %v, want %v", when, uri, got, most)
				}
			}
		}
		expect("nothing declared", map[string]time.Duration{"a.b": 0})
		n.SetDeclared(map[registry.ProcedureKey]registry.Declaration{
			{Realm: "realm1", URI: "a.b"}:                        {Timeout: time.Second},
			{Realm: "realm1", URI: "a.free"}:                     {},
			{Realm: "realm1", Match: wamp.Prefix, URI: "a."}:     {Timeout: 2 * time.Second},
			{Realm: "realm1", Match: wamp.Wildcard, URI: "b..c"}: {Timeout: 3 * time.Second},
		})
		expect("nobody registered", map[string]time.Duration{
			"a.b": time.Second, "a.free": 0, "a.x": 2 * time.Second, "b.x.c": 3 * time.Second, "c": 0,
		})
		if got := n.Realm("other").Timeout("a.b"); got != 0 {
			t.Errorf("Timeout in another realm = %v, want 0", got)
		}
		for i, key := range []registry.ProcedureKey{{Match: wamp.Prefix, URI: "a."}, {Match: wamp.Wildcard, URI: "b..c"}, {URI: "a.own"}} {
			done := make(chan error, 1)
			realm.Register(Registration{URI: key.URI, Match: key.Match, Session: 1, Callee: &echo{name: key.URI}},
				func(_ wamp.ID, err error) { done <- err })
			if err := <-done; err != nil {
				t.Fatalf("registration %d failed: %v", i, err)
			}
		}
		expect("patterns registered", map[string]time.Duration{
			"a.b": 2 * time.Second, "a.free": 2 * time.Second, "a.x": 2 * time.Second, "a.own": 0, "b.x.c": 3 * time.Second,
		})
		if err := register(t, realm, "a.b", registry.Single, 2, &echo{name: "a.b"}); err != nil {
			t.Fatal(err)
		}
		expect("registered", map[string]time.Duration{"a.b": time.Second, "a.x": 2 * time.Second})
		n.SetDeclared(nil)
		expect("nothing declared any more", map[string]time.Duration{"a.b": 0, "a.x": 0})
	})
}
