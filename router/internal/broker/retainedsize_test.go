package broker

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

var allRetained = map[string]any{"match": "prefix", "get_retained": true}

// smallConn is a connection with a hard limit of 100 kB.
type smallConn struct {
	*wamptest.Conn
	unread int
}

func (c *smallConn) Output() transport.Output {
	return transport.Output{Unread: c.unread, SoftLimit: 4000, HardLimit: 100_000}
}

func joinWithSmallBuffer(t *testing.T, b *Broker) (*joined, *smallConn) {
	conn := &smallConn{Conn: wamptest.NewConn(wamp.JSON)}
	return joinOver(t, b, conn, conn.Conn, wamptest.Hello("realm1", wamp.JSON), role("all")), conn
}

func retainStates(publisher *joined, prefix string, topics int, state string) {
	for i := range topics {
		publisher.publish(fmt.Sprint(prefix, i), retain, state)
	}
}

func TestPatternGetsAllRetainedEvents(t *testing.T) {
	const topics = 2500
	b := newBroker(&realm{})
	retainStates(join(t, b, wamp.CBOR), "com.d", topics, "on")
	c := join(t, b, wamp.JSON)
	c.conn.SetFull(true)
	for _, request := range []string{"first", "repeated"} {
		if sent := c.subscribe("com.", allRetained); len(sent) != 1+topics {
			t.Errorf("the %s SUBSCRIBE got %d messages, want SUBSCRIBED and %d events", request, len(sent), topics)
		}
	}
}

func TestSubscribeIsRefusedUnlessAllRetainedEventsFit(t *testing.T) {
	text := strings.Repeat("x", 10_000)
	for name, row := range map[string]struct {
		topics, unread int
		state, want    string
	}{
		"below half of the hard limit":  {4, 0, text, ""},
		"above half of the hard limit":  {5, 0, text, wamp.ErrPayloadSizeExceeded},
		"above it only as JSON":         {2, 0, strings.Repeat("\x01", 10_000), wamp.ErrPayloadSizeExceeded},
		"a single event above it":       {1, 0, strings.Repeat(text, 6), ""},
		"above it with unread messages": {4, 20_000, text, wamp.ErrUnavailable},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBroker(&realm{})
			retainStates(join(t, b, wamp.CBOR), "com.d", row.topics, row.state)
			c, conn := joinWithSmallBuffer(t, b)
			conn.unread = row.unread
			sent := c.subscribe("com.", allRetained)
			if row.want == "" && len(sent) != 1+row.topics {
				t.Errorf("got %v, want SUBSCRIBED and %d events", types(sent), row.topics)
			}
			if row.want != "" && (len(sent) != 1 || sent[0].URI != row.want || b.Topics() != 0) {
				t.Errorf("got %v and %d subscriptions, want only the error %s", types(sent), b.Topics(), row.want)
			}
		})
	}
}

func TestUnansweredSubscribesShareTheRoomForRetainedEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		others := &realm{hold: true}
		b := newBroker(others)
		publisher := join(t, b, wamp.JSON)
		for _, prefix := range []string{"com.a", "com.b"} {
			retainStates(publisher, prefix, 3, strings.Repeat("x", 10_000))
		}
		c, _ := joinWithSmallBuffer(t, b)
		c.subscribe("com.a", allRetained)
		if sent := c.subscribe("com.b", allRetained); len(sent) != 1 || sent[0].URI != wamp.ErrUnavailable {
			t.Fatalf("the second SUBSCRIBE got %v, want the error unavailable", types(sent))
		}
		others.confirm()
		synctest.Wait()
		sent := c.subscribe("com.b", allRetained)
		others.confirm()
		synctest.Wait()
		if sent = append(sent, c.conn.Sent()...); len(sent) != 8 {
			t.Errorf("got %v, want twice SUBSCRIBED and 3 events", types(sent))
		}
	})
}

func TestManyRetainedEventsWaitForTheRoutersMemory(t *testing.T) {
	const limit = 1 << 20
	for name, row := range map[string]struct {
		topics  int
		fullFor time.Duration
		took    time.Duration
		want    string
		newRole *v1alpha1.Role
	}{
		"memory becomes free":          {4, time.Second, time.Second, "", nil},
		"memory stays full":            {4, time.Minute, 10 * time.Second, wamp.ErrUnavailable, nil},
		"events within the soft limit": {2, time.Minute, 0, "", nil},
		"the permission ends":          {4, time.Second, time.Second, wamp.ErrUnavailable, &v1alpha1.Role{Name: "all"}},
		"an authorizer takes over": {
			4, time.Second, time.Second, wamp.ErrUnavailable, &v1alpha1.Role{Name: "all", Authorizer: &v1alpha1.Authorizer{Procedure: "com.ask"}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				memory := budget.New(limit, nil)
				b := New(Config{Name: "realm1", Realm: &realm{}, Limits: Limits{Store: NewStore(memory)}})
				retainStates(join(t, b, wamp.JSON), "com.d", row.topics, strings.Repeat("x", 1500))
				c, _ := joinWithSmallBuffer(t, b)
				stored := memory.Used()
				memory.Force(limit)
				time.AfterFunc(row.fullFor, func() {
					if row.newRole != nil {
						c.session.Access.Store(auth.Compile(&v1alpha1.WampRealm{Spec: v1alpha1.WampRealmSpec{Roles: []v1alpha1.Role{*row.newRole}}}))
					}
					memory.Give(limit)
				})

				began := time.Now()
				sent := c.subscribe("com.", allRetained)
				if took := time.Since(began).Round(time.Second); took != row.took {
					t.Errorf("the answer took %v, want %v", took, row.took)
				}
				if row.want == "" && len(sent) != 1+row.topics {
					t.Errorf("got %v, want SUBSCRIBED and %d events", types(sent), row.topics)
				}
				if row.want != "" && (len(sent) != 1 || sent[0].URI != row.want) {
					t.Errorf("got %v, want only the error %s", types(sent), row.want)
				}
				time.Sleep(2 * time.Minute)
				if memory.Used() != stored {
					t.Errorf("%d bytes are charged, want the %d of the stored events", memory.Used(), stored)
				}
			})
		})
	}
}

func TestRepeatedSubscribeSendsNoReplacedRetainedEvent(t *testing.T) {
	b := newBroker(&realm{})
	publisher := join(t, b, wamp.CBOR)
	retainStates(publisher, "com.d", 100, "old")
	c, conn := observedReader(t, b)
	c.subscribe("com.", map[string]any{"match": "prefix"})
	conn.converting = func() {
		conn.converting = nil
		publisher.publish("com.d0", retain, "new")
	}
	sent := slices.DeleteFunc(c.subscribe("com.", allRetained), func(m *wamptest.Message) bool {
		return m.Type != wamp.Event || wamptest.Details(m)["topic"] != "com.d0"
	})
	if got := firstArguments(sent); !slices.Equal(got, []string{"new"}) {
		t.Errorf("the topic's events are %q, want only the new one", got)
	}
}
