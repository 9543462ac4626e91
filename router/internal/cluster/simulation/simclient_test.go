package simulation

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/dealer"
	"github.com/wamp-operator/wamp-operator/router/internal/failover/election"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/servicetest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// simClient connects a client of package servicetest to a router. It is the servicetest.Conn of that client, and the
// session.Router and session.Handler of its session.
type simClient struct {
	wamptest.Handler
	w        *simEdits
	node     *simNode
	id       wamp.ID
	instance string
	client   servicetest.Client
	conn     *simConn
	inbox    interface{ Waiting() int }
	dealer   *dealer.Client
	// closed reports that the end of the connection is on its way to the router.
	closed bool
}

func (w *simEdits) openClient(n *simNode, instance string, client servicetest.Client) *simClient {
	w.session++
	c := &simClient{w: w, node: n, id: w.session, instance: instance, client: client}
	w.net.note("%v connects to %s as session %d", client, n.id, c.id)
	hello := simHello
	if client.Login().LacksInterrupt {
		hello = encodeMessage(wamptest.HelloWith("realm1", wamp.MessagePack, map[string]any{"roles": wamptest.Roles("callee.call_canceling")}))
	}
	c.conn = &simConn{node: n, receive: client.Receive, next: &simMessage{bytes: hello}}
	session.New(w.net.bubble.ctx, session.Config{Logger: w.net.logger}, c.conn).Run(c)
	r := w.routers[n]
	r.clients = append(r.clients, c)
	return c
}

// client returns the open session with an id, or nil.
func (r *simEditedRouter) client(id wamp.ID) *simClient {
	for _, c := range r.clients {
		if c.id == id {
			return c
		}
	}
	return nil
}

// pending implements cluster.Host.Pending.
func (r *simEditedRouter) pending(f func(calls.Callee, calls.Caller)) {
	for _, c := range slices.Clone(r.clients) {
		c.dealer.Pending(func(caller calls.Caller) { f(c.dealer, caller) })
	}
}

// Send implements servicetest.Conn.
func (c *simClient) Send(m *wamp.Message) {
	if !c.closed {
		needsStep := m.Type == wamp.Register || m.Type == wamp.Unregister || m.Type == wamp.Call && strings.HasPrefix(m.URI, "wamp.")
		c.conn.write(simMessage{bytes: encodeMessage(m), needsStep: needsStep})
	}
}

// Close implements servicetest.Conn.
func (c *simClient) Close() {
	if !c.closed {
		c.closed = true
		c.endConnection()
	}
}

// endConnection ends the connection once no request waits in the session. Ending it earlier would block the simulation.
func (c *simClient) endConnection() {
	if len(c.conn.unread) > 0 || c.inbox.Waiting() > 0 {
		c.node.later(time.Millisecond, c.endConnection)
		return
	}
	c.conn.write(simMessage{needsStep: true})
}

// drop ends the connection from the side of the router.
func (c *simClient) drop() {
	c.Close()
	c.client.Ended()
}

func (c *simClient) sendAway() {
	if !c.closed {
		c.node.cluster.SendAway(c.id)
		c.drop()
	}
}

func (c *simClient) revoke(k registry.RecordKey) {
	c.dealer.Revoke(c.node.m.Table.IDOf(k.Procedure()), wamp.ErrProcedureAlreadyExists)
	c.node.processRequests()
}

// Join implements session.Router.
func (c *simClient) Join(joined *session.Session, _ session.Hello) (session.Handler, *session.Refusal) {
	c.inbox = joined
	c.Refuse = joined.Refuse
	joined.ID = c.id
	joined.Realm = "realm1"
	joined.Access = &c.w.routers[c.node].access
	joined.Identity, _ = joined.Access.Load().Admit(joined.JoinContext(), &auth.Attempt{Guest: "someone"})
	role := c.client.Login().Role
	if role != "" {
		joined.Identity.Role = joined.Access.Load().Role(role)
	}
	joined.Identity.Instance = c.instance
	c.dealer = c.w.routers[c.node].dealer.Join(joined)
	details := map[string]any{"authmethod": joined.Identity.Method}
	if c.instance != "" {
		details["instance"] = c.instance
	}
	c.node.realm.JoinedUncounted(&registry.SessionInfo{
		Realm: "realm1", Session: c.id, AuthID: joined.Identity.AuthID, AuthRole: joined.Identity.Role.Name,
		Details: string(wamp.MustDict(wamp.CBOR, details).Raw),
	})
	return c, nil
}

// Handle implements session.Handler.
func (c *simClient) Handle(m *wamp.Message) {
	dispatch(c.dealer, m)
	if m.Type == wamp.Register || m.Type == wamp.Unregister {
		c.node.processRequests()
	}
}

// Forget implements session.Handler.
func (c *simClient) Forget() { c.dealer.Forget() }

// Leave implements session.Handler.
func (c *simClient) Leave() {
	if !c.closed {
		c.w.net.fail("the router has ended %v", c.client)
	}
	c.node.cluster.CloseSession(c.id)
	c.dealer.Leave()
	r := c.w.routers[c.node]
	r.clients = slices.DeleteFunc(r.clients, func(other *simClient) bool { return other == c })
}

// simCalleeHandle wraps the callee that the dealer passes to the cluster. It answers pings itself, because a simConn has none.
type simCalleeHandle struct {
	*dealer.Client
	client *simClient
}

// Probe implements control.Callee.
func (h simCalleeHandle) Probe(answered func()) bool {
	n := h.client.node
	n.later(n.net.randomDuration(0, 5*time.Millisecond), func() {
		if !h.client.closed {
			answered()
		}
	})
	return true
}

// UnfinishedOf implements election.Callee. It converts ended from the router's skewed clock to that of the bubble, which the
// dealer reads. In a real router, the election and the dealer read the same clock.
func (h simCalleeHandle) UnfinishedOf(selects func(wamp.Match, string) bool, ended time.Time) election.Work {
	if !ended.IsZero() {
		n := h.client.node
		ended = n.net.now.Add(ended.Sub(n.Now()))
	}
	return h.Client.UnfinishedOf(selects, ended)
}

// Drop implements control.Callee.
func (h simCalleeHandle) Drop(why string) {
	n := h.client.node
	n.net.note("%s drops %v: %s", n.id, h.client.client, why)
	n.later(0, h.client.drop)
}

// simClientRealm is the cluster.Realm of the dealer and the meta procedures. It applies the rules of simdealer_test.go.
type simClientRealm struct {
	orderedRealm
	w *simEdits
}

// Register implements dealer.Realm.
func (r *simClientRealm) Register(reg cluster.Registration, done func(wamp.ID, error)) {
	reg.Callee = simCalleeHandle{Client: reg.Callee.(*dealer.Client), client: r.w.routers[r.node].client(reg.Session)}
	r.Realm.Register(reg, done)
}

// Refresh implements meta.Realm. It would block the simulation, and no client here depends on it.
func (*simClientRealm) Refresh(context.Context) {}

// AwaitCalls does nothing, because it would sleep in the goroutine of the simulation. It only keeps the order of calls, which is not
// judged here.
func (*simClientRealm) AwaitCalls(context.Context, *backlog.Via, *calls.Order, wamp.ID) {}
