package goclient_test

import (
	"errors"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// activations receives the changes of one callee between active and standby.
type activations chan bool

func watchActive(t *testing.T, r *client.Registration) activations {
	t.Helper()
	changes, last := make(activations, 16), new(client.Activation)
	first := true
	if err := r.OnActive(within(t), func(a client.Activation) {
		if first || a.Active != last.Active { // ignore a change of the term alone
			changes <- a.Active
		}
		first, *last = false, a
	}); err != nil {
		t.Fatal(err)
	}
	return changes
}

func (a activations) next(t *testing.T, want bool) {
	t.Helper()
	if got := receive(t, a); got != want {
		t.Fatalf("active is %t, want %t", got, want)
	}
}

func TestOnActive(t *testing.T) {
	t.Parallel()
	dev := start(t, 2)
	admin, options := connect(t, dev.Routers[0]), client.Options{"invoke": "first", "match": "prefix"}
	one := dial(t, client.Config{Addresses: []string{web(dev.Routers[0])}, Instance: "one"})
	two := dial(t, client.Config{Addresses: []string{raw(dev.Routers[1])}, Instance: "two"})
	registration := register(t, one, "p.", add, options)
	first := watchActive(t, registration)
	second := watchActive(t, register(t, two, "p.", add, options))
	first.next(t, true)
	second.next(t, false)

	if _, err := admin.Call(within(t), "wamp.registration.switchover", "p.", client.Kwargs{"to": "two", "match": "prefix"}); err != nil {
		t.Fatal(err)
	}
	first.next(t, false)
	second.next(t, true)

	if _, err := admin.Call(within(t), "wamp.session.kill", two.Session().ID); err != nil {
		t.Fatal(err)
	}
	second.next(t, false)
	first.next(t, true)

	if err := registration.Unregister(within(t)); err != nil {
		t.Fatal(err)
	}
	first.next(t, false)
	second.next(t, true) // The second callee becomes active in its new session.

	two.Close()
	if len(second) != 1 || <-second {
		t.Error("Close returned before the callee became a standby")
	}
}

func TestOnActiveByPolicy(t *testing.T) {
	t.Parallel()
	c := connect(t, start(t, 1).Routers[0])
	watchActive(t, register(t, c, "single", add)).next(t, true)
	err := register(t, c, "shared", add, client.Options{"invoke": "roundrobin"}).OnActive(within(t), nil)
	if e, ok := errors.AsType[*client.Error](err); !ok || e.URI != wamp.ErrInvalidArgument {
		t.Errorf("OnActive of a roundrobin registration: got error %v, want invalid_argument", err)
	}
}
