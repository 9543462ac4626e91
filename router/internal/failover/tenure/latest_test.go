package tenure

import (
	"fmt"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestLatestTermAfterEdits(t *testing.T) {
	l := New(nil, nil, nil)
	l.SetTime(time.Unix(1, 0))
	procedure := func(uri string) Key { return Key{Realm: "realm1", Match: wamp.Exact, URI: uri} }
	hold := func(service string, scope Scope, term uint64) Key {
		election := registry.ServiceKey("realm1", service)
		l.noteHeld(&ScopeState{election: election, scope: scope, encoded: scope.Encode()}, term)
		return election
	}
	expect := func(when, uri string, want uint64) {
		t.Helper()
		if got := l.latestTermOf(Key{}, procedure(uri)); got != want {
			t.Errorf("%s, the latest term of %s is %d, want %d", when, uri, got, want)
		}
	}
	hold("untouched", ScopeOf(procedure("com.untouched")), 1)
	hold("idle", Scope{Patterns: []Key{{Realm: "realm1", Match: wamp.Prefix, URI: "com.idle."}}}, 2)
	l.Forget(hold("borrower", ScopeOf(procedure("com.idle.moved")), 3))
	l.Forget(hold("renamed", ScopeOf(procedure("com.renamed")), 4))
	for i := range 2000 {
		name := fmt.Sprint("com.other", i)
		l.Forget(hold(name, ScopeOf(procedure(name)), uint64(5+i)))
	}
	expect("after many edits", "com.idle.moved", 3)
	expect("after many edits", "com.idle.kept", 2)
	expect("after many edits", "com.renamed", 4)

	l.SetTime(l.now.Add(retiredFor))
	expect("after the expiry", "com.untouched", 1)
	expect("after the expiry", "com.idle.moved", 3)
	if got := len(l.retiredScopes); got != 0 {
		t.Errorf("the ledger keeps %d retired scopes, want none", got)
	}
}

// Two routers can begin the same term in different elections, and the encoded set of a single procedure is always empty.
func TestRetiredProceduresWithTheSameTermAreAllRemembered(t *testing.T) {
	l := New(nil, nil, nil)
	procedures := []Key{{Realm: "realm1", URI: "com.a"}, {Realm: "realm1", URI: "com.b"}}
	for _, key := range procedures {
		l.noteHeld(&ScopeState{election: key, scope: ScopeOf(key)}, 7)
		l.Forget(key)
	}
	for _, key := range procedures {
		if got := l.latestTermOf(Key{}, key); got != 7 {
			t.Errorf("the latest term of %s is %d, want 7", key.URI, got)
		}
	}
}

// BenchmarkRenaming measures the renaming of all services, and the expiry of their former sets of procedures.
func BenchmarkRenaming(b *testing.B) {
	for _, services := range []int{500, 5000} {
		b.Run(fmt.Sprint(services), func(b *testing.B) {
			for b.Loop() {
				l := New(nil, nil, nil)
				l.SetTime(time.Unix(1, 0))
				for i := range 2 * services {
					scope := Scope{Patterns: []Key{{Realm: "realm1", Match: wamp.Prefix, URI: fmt.Sprintf("com.s%d.", i)}}}
					election := registry.ServiceKey("realm1", fmt.Sprint("s", i))
					l.noteHeld(&ScopeState{election: election, scope: scope, encoded: scope.Encode()}, uint64(1+i))
					if i < services {
						l.Forget(election)
					}
				}
				l.SetTime(l.now.Add(retiredFor))
			}
		})
	}
}
