package suite

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/admin"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Taker registers uri and keeps its invocations.
func Taker(t *testing.T, dev *router.Dev, i int, invoke string) (*wamptest.Client, Inbox, Inbox) {
	t.Helper()
	c, invocations, interrupts := Join(t, dev, i), NewInbox(), NewInbox()
	c.On(wamp.Interrupt, interrupts.Put)
	if _, err := c.Register(URI, map[string]any{"invoke": invoke}, invocations.Put); err != nil {
		t.Fatal(err)
	}
	return c, invocations, interrupts
}

// Provide registers a procedure whose calls run in goroutines of their own.
func Provide(t *testing.T, callee *wamptest.Client, uri string, answer func(*wamptest.Message) any) {
	t.Helper()
	if _, err := callee.Register(uri, nil, func(m *wamptest.Message) { go func() { callee.Yield(m, answer(m)) }() }); err != nil {
		t.Error(err)
	}
}

// Call calls a procedure of the meta API and gives the first result.
func Call(t *testing.T, c *wamptest.Client, procedure string, args []any, kwargs map[string]any) any {
	t.Helper()
	m, err := c.CallWith(procedure, args, kwargs)
	if err != nil {
		t.Fatalf("%s %v: %v", procedure, args, err)
	}
	if len(m.Args) == 0 {
		return nil
	}
	return m.Args[0]
}

// IDs makes what a list of ids looks like.
func IDs(ids ...wamp.ID) []any {
	slices.Sort(ids)
	list := []any{}
	for _, id := range ids {
		list = append(list, int64(id))
	}
	return list
}

const URI = "com.example.whoami"

// Callee registers uri and answers with its name.
func Callee(t testing.TB, dev *router.Dev, i int, invoke string) (*wamptest.Client, wamp.ID) {
	t.Helper()
	c := Join(t, dev, i)
	id, err := c.Register(URI, map[string]any{"invoke": invoke}, func(m *wamptest.Message) { c.Yield(m, Name(i)) })
	if err != nil {
		t.Fatalf("callee %d: %v", i, err)
	}
	return c, id
}

func Name(i int) string { return fmt.Sprintf("callee-%d", i) }

// Who calls uri and gives the name of the callee that answered.
func Who(t testing.TB, caller *wamptest.Client) string {
	t.Helper()
	m, err := caller.Call(URI)
	if err != nil {
		t.Fatal(err)
	}
	return m.Args[0].(string)
}

// Listed gives the sessions on the list of uri as a replica sees it.
func Listed(r *router.Router) []uint64 {
	var sessions []uint64
	for _, c := range r.Procedure(admin.ProcedureKey{Realm: "realm1", URI: URI}).Callees {
		sessions = append(sessions, c.Session)
	}
	return sessions
}

var (
	ByPrefix   = map[string]any{"match": "prefix"}
	ByWildcard = map[string]any{"match": "wildcard"}
)

const Topic = "com.example.news"

// Inbox collects messages in the goroutine that reads.
type Inbox chan *wamptest.Message

func NewInbox() Inbox { return make(Inbox, 1000) }

func (b Inbox) Put(m *wamptest.Message) { b <- m }

func (b Inbox) Next(t testing.TB) *wamptest.Message {
	t.Helper()
	return wamptest.Receive(t, b)
}

// FreshURI gives a procedure that no callee was on the list of: one that left may be on it for a
// moment.
func FreshURI() string { return fmt.Sprintf("com.example.fresh%d", freshURIs.Add(1)) }

var freshURIs atomic.Int64

func Fails(t testing.TB, c *wamptest.Client, answer <-chan *wamptest.Message, want string) {
	t.Helper()
	if m, err := c.Await(answer); wamptest.URI(err) != want {
		t.Errorf("the call ended with %v, %v, want %s", m, err, want)
	}
}

// Answering gives a client that registers procedures which tell its session.
func Answering(t *testing.T, dev *router.Dev, at int) (c *wamptest.Client, register func(uri string, options map[string]any) error, revoked Inbox) {
	t.Helper()
	c, revoked = Join(t, dev, at), NewInbox()
	c.On(wamp.Unregistered, revoked.Put)
	return c, func(uri string, options map[string]any) error {
		_, err := c.Register(uri, options, func(m *wamptest.Message) { c.Yield(m, uint64(c.ID)) })
		return err
	}, revoked
}

// Exchange lets b call a and publish to it.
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
			t.Fatalf("%d bytes: %v", size, err)
		}
		if err := b.Tell(uri, text); err != nil {
			t.Fatal(err)
		}
		if e := wamptest.Receive(t, events); e.Args[0] != text {
			t.Errorf("event of %d bytes", size)
		}
	}
}
