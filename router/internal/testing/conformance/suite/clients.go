package suite

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Taker joins replica i and registers URI without answering calls. It returns the client, its invocations and its interrupts.
func Taker(t *testing.T, dev *router.Dev, i int, invoke string) (*wamptest.Client, Inbox, Inbox) {
	t.Helper()
	c, invocations, interrupts := Join(t, dev, i), NewInbox(), NewInbox()
	c.On(wamp.Interrupt, interrupts.Put)
	if _, err := c.Register(URI, map[string]any{"invoke": invoke}, invocations.Put); err != nil {
		t.Fatal(err)
	}
	return c, invocations, interrupts
}

// Provide registers a procedure that runs answer in a new goroutine for each call.
func Provide(t *testing.T, callee *wamptest.Client, uri string, answer func(*wamptest.Message) any) {
	t.Helper()
	if _, err := callee.Register(uri, nil, func(m *wamptest.Message) { go func() { callee.Yield(m, answer(m)) }() }); err != nil {
		t.Error(err)
	}
}

// Call calls a procedure of the meta API and returns the first positional result, or nil. An error fails the test.
func Call(t *testing.T, c *wamptest.Client, procedure string, args []any, kwargs map[string]any) any {
	t.Helper()
	m, err := c.CallWith(procedure, args, kwargs)
	if err != nil {
		t.Fatalf("calling %s with %v: %v", procedure, args, err)
	}
	if len(m.Args) == 0 {
		return nil
	}
	return m.Args[0]
}

// IDs sorts the ids and returns them as a decoded WAMP list, for comparison with a result of the meta API.
func IDs(ids ...wamp.ID) []any {
	slices.Sort(ids)
	list := []any{}
	for _, id := range ids {
		list = append(list, int64(id))
	}
	return list
}

const URI = "com.example.whoami"

// Callee joins replica i and registers URI with a handler that returns Name(i).
func Callee(t testing.TB, dev *router.Dev, i int, invoke string) (*wamptest.Client, wamp.ID) {
	t.Helper()
	c := Join(t, dev, i)
	id, err := c.Register(URI, map[string]any{"invoke": invoke}, func(m *wamptest.Message) { c.Yield(m, Name(i)) })
	if err != nil {
		t.Fatalf("registering callee %d: %v", i, err)
	}
	return c, id
}

func Name(i int) string { return fmt.Sprintf("callee-%d", i) }

// Who calls URI and returns the name of the callee that answered.
func Who(t testing.TB, caller *wamptest.Client) string {
	t.Helper()
	m, err := caller.Call(URI)
	if err != nil {
		t.Fatal(err)
	}
	return m.Args[0].(string)
}

// Listed returns the session IDs of the callees of URI that a replica knows.
func Listed(r *router.Router) []uint64 {
	var sessions []uint64
	for _, c := range r.Procedure(view.ProcedureKey{Realm: "realm1", URI: URI}).Callees {
		sessions = append(sessions, c.Session)
	}
	return sessions
}

var (
	ByPrefix   = map[string]any{"match": "prefix"}
	ByWildcard = map[string]any{"match": "wildcard"}
)

const Topic = "com.example.news"

// Inbox buffers the messages that a client's handler receives, so that the test can read them in order.
type Inbox chan *wamptest.Message

func NewInbox() Inbox { return make(Inbox, 1000) }

func (b Inbox) Put(m *wamptest.Message) { b <- m }

func (b Inbox) Next(t testing.TB) *wamptest.Message {
	t.Helper()
	return wamptest.Receive(t, b)
}

// FreshURI returns a procedure URI that was never registered. A reused URI could still list a callee that has just left.
func FreshURI() string { return fmt.Sprintf("com.example.fresh%d", freshURIs.Add(1)) }

var freshURIs atomic.Int64

func Fails(t testing.TB, c *wamptest.Client, answer <-chan *wamptest.Message, want string) {
	t.Helper()
	if m, err := c.Await(answer); wamptest.URI(err) != want {
		t.Errorf("the call ended with %v, %v, want %s", m, err, want)
	}
}

// Answering joins a replica and returns the client, a function that registers procedures, and an inbox for revocations. The
// procedures return the client's session ID.
func Answering(t *testing.T, dev *router.Dev, at int) (c *wamptest.Client, register func(uri string, options map[string]any) error, revoked Inbox) {
	t.Helper()
	c, revoked = Join(t, dev, at), NewInbox()
	c.On(wamp.Unregistered, revoked.Put)
	return c, func(uri string, options map[string]any) error {
		_, err := c.Register(uri, options, func(m *wamptest.Message) { c.Yield(m, uint64(c.ID)) })
		return err
	}, revoked
}

// Exchange checks that calls and events from b reach a intact, with empty, small and large payloads.
func Exchange(t *testing.T, a, b *wamptest.Client, uri string) {
	t.Helper()
	events := make(chan *wamptest.Message, 10)
	if _, err := a.Subscribe(uri, func(m *wamptest.Message) { events <- m }); err != nil {
		t.Fatal(err)
	}
	if _, err := a.Register(uri, nil, func(m *wamptest.Message) { a.Yield(m, m.Args...) }); err != nil {
		t.Fatal(err)
	}
	for _, size := range []int{0, 100, 300_000} {
		text := strings.Repeat("payload ", size/8)
		got, err := b.Call(uri, text)
		if err != nil || got.Args[0] != text {
			t.Fatalf("a call with %d bytes did not return its argument; error: %v", size, err)
		}
		if err := b.Tell(uri, text); err != nil {
			t.Fatal(err)
		}
		if e := wamptest.Receive(t, events); e.Args[0] != text {
			t.Errorf("an event of %d bytes arrived with a different payload", size)
		}
	}
}
