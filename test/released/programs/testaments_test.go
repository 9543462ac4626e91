package programs

import (
	"context"
	"fmt"
	"net"
	"sync"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/client"
)

const stateTopic = "com.workers.state"

// crashOlderOfTwo connects two clients with the same login, which announce themselves on stateTopic, and drops the first
// one's connection. It returns the last state that a subscriber has received for each client.
func crashOlderOfTwo(w *world) string {
	var states sync.Map
	_, err := w.join("watcher").Subscribe(w.ctx, stateTopic, func(e *client.Event) { states.Store(e.Args()[0], e.Args()[1]) })
	must(w.t, err)
	var connections []net.Conn
	for _, name := range []string{"one", "two"} {
		conn, err := new(net.Dialer).DialContext(w.ctx, "tcp", w.replica.Address)
		must(w.t, err)
		connections = append(connections, conn)
		process, err := client.Dial(w.ctx, client.Config{
			Addresses: []string{w.url()}, Realm: "realm1", Instance: name,
			NetDial: func(context.Context, string, string) (net.Conn, error) { return conn, nil },
		})
		must(w.t, err)
		w.t.Cleanup(process.Close)
		retained := client.Kwargs{"publish_options": map[string]any{"retain": true}}
		_, err = process.Call(w.ctx, "wamp.session.add_testament", stateTopic, []any{name, "down"}, map[string]any{}, retained)
		must(w.t, err)
		must(w.t, process.Publish(w.ctx, stateTopic, name, "up", client.PublishOptions{Acknowledge: true, Retain: true}))
	}
	must(w.t, connections[0].Close())
	stateOf := func(name string) any {
		state, _ := states.Load(name)
		return state
	}
	w.await(func() bool { return stateOf("one") == "down" })
	return fmt.Sprintf("one %v, two %v", stateOf("one"), stateOf("two"))
}

// The testament of a device's old process does not overwrite the retained state of its restarted process.
func TestTestamentLeavesARestartedDeviceOnline(t *testing.T) {
	compare(t, scenario{release: "0.7.0", outcome: "up", wrongOutcome: "down", play: func(w *world) string {
		crashOlderOfTwo(w)
		retained := make(chan any, 10)
		_, err := w.join("late").Subscribe(w.ctx, stateTopic, func(e *client.Event) { retained <- e.Args()[1] }, client.Options{"get_retained": true})
		must(w.t, err)
		if !w.await(func() bool { return len(retained) > 0 }) {
			return "nothing is retained"
		}
		return fmt.Sprint(<-retained)
	}})
}

func TestTestamentOfACrashedWorkerIsDelivered(t *testing.T) {
	compare(t, scenario{release: "0.7.0", outcome: "one down, two up", play: crashOlderOfTwo})
}
