package dealer

import (
	"bytes"
	"log/slog"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/namehash"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// memoryFixture is a replica with a procedure for each way in which the router keeps calls in memory.
type memoryFixture struct {
	t      *testing.T
	node   *cluster.Node
	dealer *Dealer
	random *rand.Rand
	router *budget.Budget
}

var memoryProcedures = []string{"x.held", "x.again", "x.both", "x.queued", "x.plain"}

func newMemoryFixture(t *testing.T, seed uint64, callMemory, memory int64) *memoryFixture {
	w := &memoryFixture{t: t, random: rand.New(rand.NewPCG(seed, 7)), router: budget.New(memory, nil)}
	var err error
	w.node, err = cluster.Start(cluster.Config{
		Cluster: "memory", Replica: "memory", Logger: slog.New(slog.DiscardHandler), Host: host{}, Memory: w.router,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = w.node.Close() })
	w.node.SetDeclared(map[registry.ProcedureKey]registry.Declaration{
		{Realm: "realm1", URI: "x.held"}:  {Invoke: registry.First, Hold: 2 * time.Second},
		{Realm: "realm1", URI: "x.long"}:  {Invoke: registry.First, Hold: time.Minute},
		{Realm: "realm1", URI: "x.again"}: {Invoke: registry.RoundRobin, Idempotent: true},
		{Realm: "realm1", URI: "x.both"}:  {Invoke: registry.First, Idempotent: true, Hold: time.Second},
	})
	w.dealer = New("realm1", w.node.Realm("realm1"), nil, Limits{CallMemory: callMemory, Calls: w.router})
	return w
}

// memoryClient is a session whose actions run on one goroutine, which stands in for the reader of its connection.
type memoryClient struct {
	*joined
	w       *memoryFixture
	random  *rand.Rand
	todo    chan func()
	over    chan struct{}
	request wamp.ID
	pieces  []wamp.ID // the progressive calls whose last piece has not been sent
}

func (w *memoryFixture) join(without ...string) *memoryClient {
	conn := wamptest.NewConn(wamp.MessagePack)
	c := &memoryClient{
		joined: joinDealer(w.t, w.dealer, conn, conn, wamptest.Roles(without...)), w: w, todo: make(chan func(), 1000),
		random: rand.New(rand.NewPCG(w.random.Uint64(), 1)), over: make(chan struct{}),
	}
	go func() {
		defer close(c.over)
		for do := range c.todo {
			do()
		}
		w.node.CloseSession(c.session.ID)
		c.Leave()
	}()
	return c
}

func (c *memoryClient) options(options map[string]any) wamp.Dict {
	return wamp.MustDict(wamp.MessagePack, options)
}

func payload(size int) wamp.Payload {
	return wamp.MustPayload(wamp.MessagePack, []any{strings.Repeat("x", size)}, nil)
}

func (c *memoryClient) start(uri string, size int, options map[string]any) wamp.ID {
	c.request++
	m := &wamp.Message{Type: wamp.Call, Request: c.request, URI: uri, Payload: payload(size), Dict: c.options(options)}
	c.Call(m)
	clear(m.Payload.Args) // simulate a connection that reuses its read buffer
	return m.Request
}

// randomAction performs one random client action.
func (c *memoryClient) randomAction() {
	r := c.random
	uri := memoryProcedures[r.IntN(len(memoryProcedures))]
	switch n := r.IntN(20); {
	case n < 9:
		options := map[string]any{}
		if r.IntN(4) == 0 {
			options["timeout"] = 1 + r.IntN(3000)
		}
		if r.IntN(4) == 0 {
			options["receive_progress"] = true
		}
		if r.IntN(6) == 0 {
			options["progress"] = true
			c.pieces = append(c.pieces, c.request+1)
		}
		c.start(uri, r.IntN(3000), options)
	case n < 11 && len(c.pieces) > 0:
		m := &wamp.Message{Type: wamp.Call, Request: c.pieces[0], URI: uri, Payload: payload(r.IntN(3000))}
		if r.IntN(2) == 0 {
			m.Dict = c.options(map[string]any{"progress": true})
		} else {
			c.pieces = c.pieces[1:]
		}
		c.continueCall(m)
	case n < 13 && c.request > 0:
		mode := []string{"kill", "killnowait", "skip"}[r.IntN(3)]
		c.Cancel(&wamp.Message{Type: wamp.Cancel, Request: 1 + wamp.ID(r.IntN(int(c.request))), Dict: c.options(map[string]any{"mode": mode})})
	case n < 15:
		options := map[string]any{"invoke": map[bool]string{true: "roundrobin", false: "first"}[uri == "x.again"]}
		if uri == "x.queued" {
			options["concurrency"] = 1
		}
		c.Register(&wamp.Message{Type: wamp.Register, Request: 1, URI: uri, Dict: c.options(options)})
	case n < 16:
		c.Unregister(&wamp.Message{Type: wamp.Unregister, Request: 1, ID: namehash.RegistrationID("realm1", wamp.Exact, uri)})
	default:
		c.answerSome()
	}
}

// answerSome answers each new invocation in a random way, or leaves it unanswered.
func (c *memoryClient) answerSome() {
	for _, m := range c.conn.Sent() {
		if m.Type != wamp.Invocation {
			continue
		}
		switch c.random.IntN(8) {
		case 0: // leave the invocation unanswered
		case 1:
			c.Error(&wamp.Message{Type: wamp.Error, Of: wamp.Invocation, Request: m.Request, URI: wamp.ErrUnavailable})
		case 2:
			c.Error(&wamp.Message{Type: wamp.Error, Of: wamp.Invocation, Request: m.Request, URI: "com.example.failed"})
		case 3:
			c.Yield(&wamp.Message{Type: wamp.Yield, Request: m.Request, Dict: c.options(map[string]any{"progress": true})})
			fallthrough
		default:
			c.Yield(&wamp.Message{Type: wamp.Yield, Request: m.Request})
		}
	}
}

// The memory of a call is released however the call ends.
func TestMemoryOfCallsIsGivenBack(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	for seed := range uint64(20) {
		synctest.Test(t, func(t *testing.T) {
			w := newMemoryFixture(t, seed, 8<<10, 30<<10)
			var all, clients []*memoryClient
			join := func() {
				without := []string{}
				if w.random.IntN(2) == 0 {
					without = append(without, "callee.call_reroute")
				}
				if w.random.IntN(3) == 0 {
					without = append(without, "callee.call_canceling")
				}
				c := w.join(without...)
				clients, all = append(clients, c), append(all, c)
			}
			for range 4 {
				join()
			}
			most := int64(0)
			for range 600 {
				i := w.random.IntN(len(clients))
				if w.random.IntN(60) == 0 {
					close(clients[i].todo)
					clients = append(clients[:i:i], clients[i+1:]...)
					join()
					continue
				}
				clients[i].todo <- clients[i].randomAction
				time.Sleep(time.Duration(w.random.IntN(20)) * time.Millisecond)
				most = max(most, w.router.Used())
			}
			for _, c := range clients {
				close(c.todo)
			}
			for _, c := range all {
				<-c.over
			}
			time.Sleep(30 * time.Second)
			for i, c := range all {
				if used := c.memory.Used(); used != 0 {
					t.Errorf("seed %d: session %d holds %d bytes of calls after it left, want 0", seed, i, used)
				}
			}
			if used := w.router.Used(); used != 0 || most == 0 {
				t.Errorf("seed %d: the router holds %d bytes of calls after a peak of %d, want 0 after a positive peak", seed, used, most)
			}
		})
	}
}

// Calls that wait for a callee, or may be sent again, are kept up to the memory limit. The next call blocks its connection, and the
// calls continue in order when memory is free.
func TestCallsWaitForMemory(t *testing.T) {
	for _, uri := range []string{"x.held", "x.again"} {
		synctest.Test(t, func(t *testing.T) {
			w := newMemoryFixture(t, 1, 8<<10, 0)
			caller := w.join()
			callee := w.join("callee.call_reroute")
			register := func() {
				callee.Register(&wamp.Message{Type: wamp.Register, Request: 1, URI: uri, Dict: callee.options(map[string]any{
					"invoke": map[bool]string{true: "roundrobin", false: "first"}[uri == "x.again"],
				})})
				time.Sleep(100 * time.Millisecond)
			}
			if uri == "x.again" {
				register()
			}
			// Three calls fit into the limit. For x.held, that includes the memory of their queue.
			for range 12 {
				caller.todo <- func() { caller.start(uri, map[string]int{"x.held": 1200, "x.again": 2000}[uri], nil) }
			}
			time.Sleep(time.Second)
			if open, _ := caller.OpenCalls(); open != 4 || caller.memory.Used() > 8<<10 {
				t.Errorf("%s: %d calls are open and hold %d bytes, want 4 calls and at most 8 KiB", uri, open, caller.memory.Used())
			}
			if uri == "x.held" {
				register()
			}
			var asked []wamp.ID
			for range 12 {
				for _, m := range callee.conn.Sent() {
					if m.Type == wamp.Invocation {
						asked = append(asked, m.Request)
						callee.Yield(&wamp.Message{Type: wamp.Yield, Request: m.Request})
					}
				}
				time.Sleep(200 * time.Millisecond)
			}
			sent := caller.conn.Sent()
			for i, m := range sent {
				if m.Type != wamp.Result || m.Request != wamp.ID(i+1) {
					t.Errorf("%s: answer %d is %v for request %d, want RESULT in the order of the calls", uri, i, m.Type, m.Request)
				}
			}
			if len(asked) != 12 || len(sent) != 12 || caller.memory.Used() != 0 {
				t.Errorf("%s: %d invocations, %d answers, %d bytes left, want 12, 12 and 0", uri, len(asked), len(sent), caller.memory.Used())
			}
			close(caller.todo)
			close(callee.todo)
			<-caller.over
			<-callee.over
		})
	}
}

// A single call that exceeds the memory limit is still accepted, at each stage that keeps calls.
func TestOneCallAlwaysFits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newMemoryFixture(t, 1, 1<<10, 1<<10)
		caller, callee := w.join(), w.join()
		caller.start("x.both", 100_000, nil)
		for range 2 { // the call is held, copied for retries, and queued at a callee that may hand it back
			callee.Register(&wamp.Message{Type: wamp.Register, Request: 1, URI: "x.both", Dict: callee.options(map[string]any{"invoke": "first", "concurrency": 1})})
			time.Sleep(100 * time.Millisecond)
			callee.Error(&wamp.Message{Type: wamp.Error, Of: wamp.Invocation, Request: 99, URI: wamp.ErrUnavailable})
		}
		var got []byte
		for _, m := range callee.conn.Sent() {
			if m.Type == wamp.Invocation {
				got = m.Payload.Args
				callee.Yield(&wamp.Message{Type: wamp.Yield, Request: m.Request})
			}
		}
		if !bytes.Equal(got, payload(100_000).Args) || types(caller.conn.Sent()) != "RESULT" {
			t.Errorf("the callee got %d bytes, want the whole payload and a RESULT for the caller", len(got))
		}
		if w.router.Used() != 0 {
			t.Errorf("%d bytes are still charged, want 0", w.router.Used())
		}
		close(caller.todo)
		close(callee.todo)
		<-caller.over
		<-callee.over
	})
}

// The router keeps reading a session that calls itself, because only that session's answers can free its call memory.
func TestCalleeAndCallerAtOnceIsReadOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newMemoryFixture(t, 1, 8<<10, 0)
		c := w.join("callee.call_reroute")
		c.Register(&wamp.Message{Type: wamp.Register, Request: 1, URI: "x.again", Dict: c.options(map[string]any{"invoke": "roundrobin"})})
		time.Sleep(100 * time.Millisecond)
		c.conn.Sent()
		began := time.Now()
		for range 12 {
			c.start("x.again", 2000, nil)
		}
		for i := range 12 {
			c.Yield(&wamp.Message{Type: wamp.Yield, Request: wamp.ID(i + 1)})
		}
		if took := time.Since(began); took != 0 || c.memory.Used() != 0 {
			t.Errorf("the calls took %v and left %d bytes charged, want 0 for both", took, c.memory.Used())
		}
		if results, failures := c.Answered(); results != 12 || failures != 0 {
			t.Errorf("Answered() = %d results, %d failures, want 12 and 0", results, failures)
		}
		close(c.todo)
		<-c.over
	})
}

// A call that waits too long for memory is refused with the name of the limit, or fails earlier at its own timeout. The router then
// reads the client's next message.
func TestCallWithoutMemoryIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newMemoryFixture(t, 1, 8<<10, 0)
		c, began := w.join(), time.Now()
		first := c.start("x.long", 5700, nil) // this call and its queue nearly fill the memory limit
		for _, test := range []struct {
			options map[string]any
			uri     string
			after   time.Duration
		}{
			{map[string]any{"timeout": 200}, wamp.ErrTimeout, 200 * time.Millisecond},
			{nil, wamp.ErrUnavailable, 200*time.Millisecond + maxBlockTime},
		} {
			c.start("x.long", 7000, test.options)
			synctest.Wait() // the timeout error is sent by another goroutine
			sent := c.conn.Sent()
			if types(sent) != "ERROR" || sent[0].URI != test.uri || time.Since(began) != test.after {
				t.Errorf("after %v the caller got %+v, want the error %s after %v", time.Since(began), sent, test.uri, test.after)
			}
			if said := sent[0].Args[0].(string); test.options == nil && !strings.Contains(said, "limits.callMemory is 8192") {
				t.Errorf("the refusal says %q, want the name and value of limits.callMemory", said)
			}
		}
		c.Cancel(&wamp.Message{Type: wamp.Cancel, Request: first})
		if types(c.conn.Sent()) != "ERROR" || c.memory.Used() != 0 || w.dealer.Counts().RefusedMemory != 1 {
			t.Errorf("after CANCEL, %d bytes are charged and the counts are %+v, want an ERROR, 0 bytes and RefusedMemory 1",
				c.memory.Used(), w.dealer.Counts())
		}
		close(c.todo)
		<-c.over
	})
}

// Calls handed back by full callees are kept even beyond the memory limit. The session's next call is then delayed for a limited time,
// and is refused if the excess is very large.
func TestSessionWithTooMuchKeptIsSlowedDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newMemoryFixture(t, 1, 8<<10, 0)
		c := w.join()
		for _, test := range []struct {
			kept  int
			takes time.Duration
			uri   string
		}{
			{8 << 10, 0, wamp.ErrNoSuchProcedure},
			{9 << 10, callEndWait, wamp.ErrNoSuchProcedure},
			{9 << 10, 0, wamp.ErrNoSuchProcedure},
			{hardLimitFactor*largestMessage + 1, 0, wamp.ErrUnavailable},
			{0, 0, wamp.ErrNoSuchProcedure},
			{9 << 10, callEndWait, wamp.ErrNoSuchProcedure},
		} {
			c.memory.Force(test.kept)
			began := time.Now()
			c.start("x.plain", 10, nil)
			sent := c.conn.Sent()
			if took := time.Since(began); took != test.takes || types(sent) != "ERROR" || sent[0].URI != test.uri {
				t.Errorf("with %d bytes kept: after %v the caller got %+v, want the error %s after %v", test.kept, took, sent, test.uri, test.takes)
			}
			c.memory.Give(test.kept)
		}
		close(c.todo)
		<-c.over
	})
}

// When the router's memory is exhausted, a caller that also has open invocations is delayed only once, not for each of its calls.
func TestCalleeWithoutMemoryIsReadOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newMemoryFixture(t, 1, 8<<10, 32<<10)
		c := w.join("callee.call_reroute")
		c.Register(&wamp.Message{Type: wamp.Register, Request: 1, URI: "x.queued", Dict: c.options(map[string]any{"concurrency": 1})})
		time.Sleep(100 * time.Millisecond)
		began := time.Now()
		for range 100 {
			c.start("x.queued", 2000, nil)
		}
		if _, failures := c.Answered(); time.Since(began) != calleeMemoryWait || w.router.Used() > 33<<10 || failures < 80 {
			t.Errorf("after %v, %d calls were refused and %d bytes are kept, want calleeMemoryWait, at least 80 refusals and at most 33 KiB",
				time.Since(began), failures, w.router.Used())
		}
		close(c.todo)
		<-c.over
	})
}

// A queued idempotent call shares its payload with the copy for retries, even if the call was held before a callee registered.
func TestWaitingIdempotentCallIsKeptOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newMemoryFixture(t, 1, 0, 0)
		c := w.join("callee.call_reroute")
		for i := range 6 {
			if c.start("x.both", 100_000, nil); i == 2 {
				c.Register(&wamp.Message{Type: wamp.Register, Request: 1, URI: "x.both", Dict: c.options(map[string]any{"invoke": "first", "concurrency": 1})})
				time.Sleep(100 * time.Millisecond)
			}
		}
		if used := w.router.Used(); used/100_000 != 6 {
			t.Errorf("6 calls of 100 kB take %d bytes, want 600 to 700 kB", used)
		}
		close(c.todo)
		<-c.over
	})
}
