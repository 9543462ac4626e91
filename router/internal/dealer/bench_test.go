package dealer

import (
	"log/slog"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/namehash"
	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// bareConn encodes messages and discards them, like a connection whose peer reads at once.
type bareConn struct {
	*wamptest.Conn
	buf []byte
}

func (c *bareConn) Send(m *wamp.Message) error {
	c.buf = wamp.Append(c.buf[:0], wamp.MessagePack, m)
	return nil
}

func (c *bareConn) SendVia(_ *backlog.Via, m *wamp.Message) error { return c.Send(m) }

func (c *bareConn) Full() bool { return false }

func bare(b *testing.B, r Realm, without ...string) *joined {
	b.Helper()
	conn := wamptest.NewConn(wamp.MessagePack)
	return joinOver(b, r, &bareConn{Conn: conn}, conn, wamptest.Roles(without...))
}

type host struct{}

func (host) Event(string, *events.Event) events.Waiter { return nil }
func (host) Changed(registry.ProcedureKey)             {}
func (host) Pending(func(calls.Callee, calls.Caller))  {}
func (host) Meta(*control.MetaEvent)                   {}
func (host) Message(string, wamp.ID, []byte)           {}
func (host) Kept(string, func(*events.Event) bool)     {}
func (host) Keep(string, *events.Event)                {}
func (host) Revoke(string, wamp.ID, wamp.ID)           {}

// BenchmarkCall measures a call between two sessions through the dealer and the cluster, in memory. The variant "declared" adds the
// cost of a declared procedure's counters. The variant "kept" adds the copy of each call that rerouting needs.
func BenchmarkCall(b *testing.B) {
	benchmarkCall(b, "", false, "callee.call_reroute")
	benchmarkCall(b, ", declared", true, "callee.call_reroute")
	benchmarkCall(b, ", kept", false)
}

func benchmarkCall(b *testing.B, kind string, declared bool, without ...string) {
	for _, policy := range []registry.Policy{registry.First, registry.RoundRobin} {
		b.Run(policy.String()+kind, func(b *testing.B) {
			node, err := cluster.Start(cluster.Config{Cluster: "bench", Replica: "bench", Logger: slog.New(slog.DiscardHandler), Host: host{}})
			if err != nil {
				b.Fatal(err)
			}
			defer func() { _ = node.Close() }()
			realm := node.Realm("realm1")
			callee, caller := bare(b, realm, without...), bare(b, realm)
			if declared {
				for _, cl := range []*joined{callee, caller} {
					cl.dealer.SetDeclared([]Declared{{URI: uri}})
				}
			}
			callee.Register(&wamp.Message{Type: wamp.Register, Request: 1, URI: uri,
				Dict: wamp.MustDict(wamp.MessagePack, map[string]any{"invoke": policy.String()})})
			registered := func() bool {
				callee.mu.Lock()
				defer callee.mu.Unlock()
				return callee.registrations[namehash.RegistrationID("realm1", wamp.Exact, uri)].confirmed
			}
			for !registered() { // invocations are held until the registration is confirmed
				time.Sleep(time.Millisecond)
			}
			call := &wamp.Message{Type: wamp.Call, URI: uri, Payload: wamp.MustPayload(wamp.MessagePack, []any{"sixteen bytes ..."}, nil)}
			yield := &wamp.Message{Type: wamp.Yield, Payload: call.Payload}
			b.ReportAllocs()
			for b.Loop() {
				call.Request++
				yield.Request++
				caller.Call(call)
				callee.Yield(yield)
			}
			if results, failures := caller.Answered(); results != uint64(b.N) || failures != 0 {
				b.Errorf("got %d results and %d failures, want %d and 0", results, failures, b.N)
			}
		})
	}
}

func (host) WantsMeta(string, control.MetaKind) bool      { return true }
func (host) ReceiveNote(*registry.Member, wire.Note)      {}
func (host) ObservePeers(func() []*registry.Member)       {}
func (host) RouterReconnected(control.RouterReconnection) {}
