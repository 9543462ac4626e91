package programs

import (
	"context"
	"fmt"
	"net"
	"sync"
	"syscall"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/client"
)

const presenceTopic = "device.ann"

// announceDevice logs a device in at a router, leaves the testament "offline", and publishes "online". It returns the device's
// connection.
func announceDevice(f *fixture, address string) net.Conn {
	conn, err := new(net.Dialer).DialContext(f.ctx, "tcp", address)
	must.Succeed(f.t, err)
	device, err := client.Dial(f.ctx, client.Config{
		Addresses: []string{"ws://" + address + "/ws"}, Realm: "realm1", Login: client.Ticket("ann", "secret"),
		NetDial: func(context.Context, string, string) (net.Conn, error) { return conn, nil },
	})
	must.Succeed(f.t, err)
	f.t.Cleanup(device.Close)
	_, err = device.Call(f.ctx, "wamp.session.add_testament", presenceTopic, []any{"offline"}, map[string]any{})
	must.Succeed(f.t, err)
	// A router answers add_testament while the copy is on its way to the other routers. It confirms a registration only when
	// they have all its records, so this one shows that the testament outlives a pause of the router.
	ping := func(context.Context, *client.Invocation) (any, error) { return "pong", nil }
	_, err = device.Register(f.ctx, fmt.Sprint("device.ping.", device.Session().ID), ping)
	must.Succeed(f.t, err)
	must.Succeed(f.t, device.Publish(f.ctx, presenceTopic, "online", client.PublishOptions{Acknowledge: true}))
	return conn
}

// A router of the earlier release is paused while its device reconnects elsewhere. It then returns with the old testament.
func TestResumingSubscriberGetsNoObsoleteTestamentFromAnOlderRouter(t *testing.T) {
	run := func(f *fixture) string {
		// follow returns a function that returns the last event of a topic at a client.
		follow := func(c *client.Client) func(topic string) any {
			var last sync.Map
			store := func(e *client.Event) { last.Store(e.Topic, e.Args()[0]) }
			_, err := c.Follow(f.ctx, "device.", store, func() {}, client.Options{"match": "prefix"})
			must.Succeed(f.t, err)
			return func(topic string) any {
				state, _ := last.Load(topic)
				return state
			}
		}
		lastAtFirst := follow(f.join("watcher"))
		atSecond := f.joinSecond("publisher")
		published := make(chan any, 10)
		_, err := atSecond.Subscribe(f.ctx, presenceTopic, func(e *client.Event) { published <- e.Args()[0] })
		must.Succeed(f.t, err)
		awaitState := func(want string) {
			if !f.await(func() bool { return lastAtFirst(presenceTopic) == want }) {
				f.t.Fatalf("the subscriber did not get %s", want)
			}
		}

		old := announceDevice(f, f.second.Address)
		awaitState("online")
		f.signal(syscall.SIGSTOP, f.peers...)
		awaitState("offline")
		must.Succeed(f.t, old.Close())
		announceDevice(f, f.replica.Address)
		awaitState("online")
		f.signal(syscall.SIGCONT, f.peers...)

		// The marker follows the testament among the second router's events.
		if !f.await(func() bool { return len(published) > 0 && <-published == "offline" }) {
			return "the older router did not publish the testament"
		}
		must.Succeed(f.t, atSecond.Publish(f.ctx, "device.marker", "sent", client.PublishOptions{Acknowledge: true}))
		if !f.await(func() bool { return lastAtFirst("device.marker") != nil }) {
			return "a later event of the older router is missing"
		}
		return lastAtFirst(presenceTopic).(string)
	}
	compare(t, scenario{
		release: "0.14.0", mixed: true, long: true, run: run, outcome: "online", wrongOutcome: "offline",
		realm: principalAnn + "\n  eventHistory: [{uri: device., match: prefix}]", documents: ticketOfAnn,
	})
}
