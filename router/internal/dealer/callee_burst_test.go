package dealer

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/namehash"
	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// burstFixture is a callee that has registered "old", and then "slow" and "quick" together. Only "slow" is unanswered. The fixture
// is also the callee's Realm.
type burstFixture struct {
	realm
	t      *testing.T
	callee *joined
	// unanswered has the callbacks of the REGISTERs without an answer, by URI.
	unanswered map[string][]func(wamp.ID, error)
	// reported lists the registrations that have reported that they may have room.
	reported []wamp.ID
}

func newBurstFixture(t *testing.T) *burstFixture {
	f := &burstFixture{t: t, unanswered: map[string][]func(wamp.ID, error){}}
	f.register = func(reg cluster.Registration, done func(wamp.ID, error)) {
		f.unanswered[reg.URI] = append(f.unanswered[reg.URI], done)
	}
	f.callee = join(t, f)
	f.request("old")
	f.confirm("old")
	f.request("slow")
	f.request("quick")
	f.confirm("quick")
	return f
}

func exactID(uri string) wamp.ID { return namehash.RegistrationID("realm1", wamp.Exact, uri) }

func (f *burstFixture) Ended(_ *backlog.Via, registration, _ wamp.ID) {
	f.reported = append(f.reported, registration)
}

func (f *burstFixture) request(uri string) {
	f.callee.Register(&wamp.Message{Type: wamp.Register, Request: 1, URI: uri})
}

func (f *burstFixture) confirm(uri string) {
	done := f.unanswered[uri][0]
	f.unanswered[uri] = f.unanswered[uri][1:]
	done(exactID(uri), nil)
}

func deliveryTo(uri string) *calls.Delivery {
	d := delivery(&answers{})
	d.Registration = exactID(uri)
	return d
}

func (f *burstFixture) deliver(uris ...string) {
	f.t.Helper()
	for _, uri := range uris {
		must.Succeed(f.t, f.callee.Deliver(deliveryTo(uri)))
	}
}

// expectInvoked checks the procedures of the INVOCATIONs since the last check.
func (f *burstFixture) expectInvoked(uris ...string) {
	f.t.Helper()
	names := map[wamp.ID]string{}
	for uri := range f.unanswered {
		names[exactID(uri)] = uri
	}
	var got []string
	for _, m := range f.callee.conn.Sent() {
		if m.Type == wamp.Invocation {
			got = append(got, names[m.ID])
		}
	}
	if !slices.Equal(got, uris) {
		f.t.Errorf("the callee got calls of %q, want %q", got, uris)
	}
}

func TestOlderRegistrationIsBusyWhileABurstHoldsACallOfAConfirmedOne(t *testing.T) {
	for name, test := range map[string]struct {
		release func(*burstFixture)
		want    []string
	}{
		"until REGISTERED": {func(f *burstFixture) { f.confirm("slow") }, []string{"slow", "quick", "old"}},
		"until REGISTERED while the burst goes on": {func(f *burstFixture) {
			f.request("further")
			f.confirm("slow")
		}, []string{"slow", "quick", "old"}},
		"until the first of two REGISTERED": {func(f *burstFixture) {
			f.request("slow")
			f.confirm("slow")
		}, []string{"slow", "quick", "old"}},
		"for at most OrderWait": {func(*burstFixture) {
			time.Sleep(waiting.OrderWait)
			synctest.Wait()
		}, []string{"quick", "old"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newBurstFixture(t)
				f.deliver("slow", "quick")
				if err := f.callee.Deliver(deliveryTo("old")); !errors.Is(err, calls.ErrBusy) {
					t.Errorf("Deliver() = %v, want ErrBusy", err)
				}
				if _, err := f.callee.Room(exactID("old")); !errors.Is(err, calls.ErrBusy) {
					t.Errorf("Room() = %v, want ErrBusy", err)
				}

				test.release(f)
				if !slices.Contains(f.reported, exactID("old")) {
					t.Error("the older registration has not reported that it has room")
				}
				f.deliver("old")
				f.expectInvoked(test.want...)
			})
		})
	}
}

// The call of "old" reaches the router first, and waits there for its caller's earlier call of "quick".
func TestEarlyCallOfAnOlderRegistrationStaysBehindACallThatABurstHolds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newBurstFixture(t)
		early := deliveryTo("old")
		early.Early = true
		must.Succeed(t, f.callee.Deliver(early))
		f.deliver("slow", "quick")
		f.callee.Release(early.Registration, early.Ticket)
		f.confirm("slow")
		f.expectInvoked("slow", "quick", "old")
	})
}

func TestCallThatWaitsForItsOwnRegisteredDelaysNoOlderRegistration(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newBurstFixture(t)
		f.deliver("slow", "old")
		f.expectInvoked("old")
		f.confirm("slow")
		f.expectInvoked("slow")
	})
}
