package simulation

import (
	"fmt"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// firstDeviceSession is the lowest session id for devices. It is above the ids of all callers and callees.
const firstDeviceSession = 1 << 40

// simDevice is a callee that gets no calls.
type simDevice struct{ plainCallee }

func (simDevice) Deliver(*calls.Delivery) error { panic("a call reached a device") }

// connectDevice submits the requests of a short-lived session with procedures of its own. They form a batch with the member's next
// request, so that the judged registrations also go through batched grants and list changes.
func (n *simNode) connectDevice() {
	s := n.net
	s.devices++
	session := wamp.ID(firstDeviceSession + s.devices)
	n.realm.JoinedUncounted(&registry.SessionInfo{Realm: "realm1", Session: session})
	for i := range 1 + s.random.IntN(8) {
		uri := fmt.Sprintf("device.d%d.p%d", s.devices, i)
		n.realm.Register(cluster.Registration{URI: uri, Session: session, Callee: simDevice{}}, func(wamp.ID, error) {})
	}
	n.realm.Subscribe(cluster.Subscription{Topic: "device.all", Session: session}, func(wamp.ID) {})
	n.later(s.randomDuration(0, 30*time.Millisecond), func() { n.cluster.CloseSession(session) })
}
