package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"runtime/debug"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestMain(m *testing.M) {
	testrun.Parallel(4)
	debug.SetGCPercent(400) // The simulated clusters are small and short-lived, so collect garbage less often.
	// memberlist does not wait for a running probe at shutdown. The probe ends by itself within the connection timeout.
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction("github.com/hashicorp/memberlist.(*Memberlist).probeNode"))
}

func testLogger() *slog.Logger {
	if os.Getenv("CLUSTER_LOG") != "" {
		return slog.New(slog.NewTextHandler(os.Stderr, nil))
	}
	return slog.New(slog.NewTextHandler(io.Discard, nil))
}

type silentHost struct{}

func (silentHost) Event(string, *events.Event) events.Waiter { return nil }

func (silentHost) Changed(registry.ProcedureKey) {}

func (silentHost) Pending(func(calls.Callee, calls.Caller)) {}

// echo is a callee that answers every call with its own name.
type echo struct {
	plainCallee
	name string
	mu   sync.Mutex
	fail error
}

func (e *echo) Deliver(d *calls.Delivery) error {
	e.mu.Lock()
	err := e.fail
	e.mu.Unlock()
	if err != nil {
		return err
	}
	payload, _ := wamp.NewPayload(wamp.MessagePack, []any{e.name}, nil)
	caller := d.Caller
	go caller.Answer(&calls.Answer{Payload: payload})
	return nil
}

func (e *echo) WaitRoom(context.Context) error { return nil }

// answerChan is a caller that sends a copy of each answer to its channel.
type answerChan struct {
	plainCaller
	got chan *calls.Answer
}

func newAnswerChan(size int) answerChan { return answerChan{got: make(chan *calls.Answer, size)} }

func (a answerChan) Answer(x *calls.Answer) {
	c := *x
	c.Payload = x.Payload.Clone()
	a.got <- &c
}

func (a answerChan) wait(t *testing.T) string {
	t.Helper()
	select {
	case x := <-a.got:
		if x.Error != "" {
			return x.Error
		}
		args, _, err := x.Payload.Decode()
		if err != nil {
			t.Fatal(err)
		}
		return args[0].(string)
	case <-time.After(wamptest.Timeout):
		t.Fatal("a call got no answer")
		return ""
	}
}

func call(t *testing.T, r *Realm, uri string) string {
	t.Helper()
	a := newAnswerChan(1)
	c := &calls.Call{URI: uri, Caller: a}
	for {
		w := r.Call(c)
		if w == nil {
			return a.wait(t)
		}
		if err := w.WaitRoom(context.Background()); err != nil {
			t.Fatal(err)
		}
	}
}

func register(t *testing.T, r *Realm, uri string, invoke registry.Policy, session wamp.ID, c RegisteringCallee) error {
	t.Helper()
	done := make(chan error, 1)
	r.Register(Registration{URI: uri, Invoke: invoke, Session: session, Callee: c}, func(_ wamp.ID, err error) { done <- err })
	select {
	case err := <-done:
		return err
	case <-time.After(wamptest.Timeout):
		t.Fatal("a registration got no answer")
		return nil
	}
}

// startNodes starts n nodes on loopback that know of one another.
func startNodes(t *testing.T, n int, keys ...[]byte) []*Node {
	t.Helper()
	return startHosted(t, n, keys, func(int) Host { return silentHost{} })
}

func startHosted(t *testing.T, n int, keys [][]byte, host func(int) Host) []*Node {
	t.Helper()
	var nodes []*Node
	var join []string
	for i := range n {
		node, err := Start(Config{
			Cluster: wamptest.Cluster(t), Replica: fmt.Sprintf("r%d", i), Logger: testLogger(), Host: host(i),
			Network: &Network{Gossip: "127.0.0.1:0", Links: "127.0.0.1:0", Advertise: "127.0.0.1", Join: join, Keys: keys},
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			if node.ended() {
				return
			}
			_ = node.Close()
		})
		join = append(join, node.GossipAddress())
		nodes = append(nodes, node)
	}
	testwait.UntilNoError(t, wamptest.Timeout, func() error {
		for _, node := range nodes {
			if !node.Joined() || len(node.Members()) != n {
				return fmt.Errorf("%s sees %v, joined %v", node.Member(), node.Members(), node.Joined())
			}
		}
		return nil
	})
	return nodes
}

func (n *Node) ended() bool {
	select {
	case <-n.ctx.Done():
		return true
	default:
		return false
	}
}

// Three replicas on real sockets act as one dealer: a confirmed registration is callable from all of them at once, they share one
// rotation, and the registration rules hold across replicas.
func TestThreeReplicasActAsOne(t *testing.T) {
	t.Parallel()
	for name, keys := range map[string][][]byte{"clear": nil, "encrypted": {[]byte("0123456789abcdef")}} {
		t.Run(name, func(t *testing.T) {
			nodes := startNodes(t, 3, keys...)
			realms := make([]*Realm, 3)
			for i, n := range nodes {
				realms[i] = n.Realm("realm1")
			}
			for i, r := range realms {
				if err := register(t, r, "com.example.rotate", registry.RoundRobin, wamp.ID(i+1), &echo{name: fmt.Sprint(i)}); err != nil {
					t.Fatal(err)
				}
			}
			for i := range 300 {
				if got, want := call(t, realms[i*7%3], "com.example.rotate"), fmt.Sprint(i%3); got != want {
					t.Fatalf("call %d went to callee %s, want %s", i, got, want)
				}
			}
			err := register(t, realms[2], "com.example.rotate", registry.First, 9, &echo{})
			var refused *registry.Error
			if !errors.As(err, &refused) || refused.URI != wamp.ErrInvocationPolicyMismatch {
				t.Fatalf("registering with another policy: got %v, want %s", err, wamp.ErrInvocationPolicyMismatch)
			}
			if got := call(t, realms[1], "com.example.nothing"); got != wamp.ErrNoSuchProcedure {
				t.Fatalf("a call of an unregistered procedure got %s, want %s", got, wamp.ErrNoSuchProcedure)
			}
			if a, b, c := nodes[0].ListHash(), nodes[1].ListHash(), nodes[2].ListHash(); a != b || b != c {
				t.Fatalf("list hashes = %s, %s, %s; want all equal", a, b, c)
			}
		})
	}
}

// When a replica crashes, standby callees get its calls, and the other replicas take over its slots.
func TestReplicaLost(t *testing.T) {
	t.Parallel()
	nodes := startNodes(t, 3)
	for i, n := range nodes {
		for j := range 20 {
			uri := fmt.Sprintf("com.example.p%d", j)
			if err := register(t, n.Realm("realm1"), uri, registry.First, wamp.ID(i+1), &echo{name: fmt.Sprint(i)}); err != nil {
				t.Fatal(err)
			}
		}
	}
	if got := call(t, nodes[2].Realm("realm1"), "com.example.p1"); got != "0" {
		t.Fatalf("the call went to callee %s, want 0", got)
	}
	nodes[0].shutdown() // Simulate a crash: the peers are not notified.
	testwait.UntilNoError(t, wamptest.Timeout, func() error {
		for j := range 20 {
			if got := call(t, nodes[2].Realm("realm1"), fmt.Sprintf("com.example.p%d", j)); got != "1" {
				return fmt.Errorf("after the loss of replica 0 the call went to callee %s, want 1", got)
			}
		}
		return nil
	})
	for j := range 50 {
		if err := register(t, nodes[1].Realm("realm1"), fmt.Sprintf("com.example.new%d", j), registry.Single, 7, &echo{name: "n"}); err != nil {
			t.Fatal(err)
		}
	}
}

// A replica that restarts at the same address does not wait for its previous process, which gossip considers alive for
// more than a second.
func TestReplicaIsBackAtOnce(t *testing.T) {
	t.Parallel()
	nodes := startNodes(t, 2)
	gossip, links := nodes[1].GossipAddress(), nodes[1].address
	nodes[1].shutdown()
	start := time.Now()
	again, err := Start(Config{
		Cluster: wamptest.Cluster(t), Replica: "r1", Logger: testLogger(), Host: silentHost{},
		Network: &Network{Gossip: gossip, Links: links, Advertise: "127.0.0.1", Join: []string{nodes[0].GossipAddress()}},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = again.Close() }()
	testwait.UntilNoError(t, wamptest.Timeout, func() error {
		if !again.Joined() || len(again.Members()) != 2 {
			return fmt.Errorf("the restarted replica has the members %v and Joined = %v, want 2 members and true", again.Members(), again.Joined())
		}
		return nil
	})
	again.core.Lock()
	defer again.core.Unlock()
	for _, p := range again.m.Peers {
		if p.Replica == "r1" {
			t.Errorf("the restarted replica counts its previous process %s as a member", p.ID)
		}
	}
	t.Logf("ready after %v", time.Since(start))
}

// An application can register thousands of procedures at once, and the replicas end up with the same lists.
func TestBurstOfRegistrations(t *testing.T) {
	t.Parallel()
	nodes := startNodes(t, 3)
	count := testrun.ByLevel(2000, 2000, 10000)
	done := make(chan error, count)
	start := time.Now()
	for i := range count {
		nodes[0].Realm("realm1").Register(Registration{
			URI: fmt.Sprintf("com.example.burst%d", i), Session: 1, Callee: &echo{},
		}, func(_ wamp.ID, err error) { done <- err })
	}
	for range count {
		if err := <-done; err != nil {
			t.Fatal(err)
		}
	}
	t.Logf("%d registrations in %v", count, time.Since(start))
	if a, b := nodes[1].ListHash(), nodes[2].ListHash(); a != b {
		t.Fatalf("list hashes = %s, %s; want them equal", a, b)
	}
	nodes[0].CloseSession(1)
	testwait.UntilNoError(t, wamptest.Timeout, func() error {
		if _, ok := nodes[2].Procedure(registry.ProcedureKey{Realm: "realm1", URI: "com.example.burst77"}); ok {
			return errors.New("a closed session is still on the list")
		}
		return nil
	})
}

// A session that registers a procedure twice is listed once. It gets the same answers as a different session would.
func TestSameSessionRegistersAgain(t *testing.T) {
	t.Parallel()
	n, err := Start(Config{Replica: "alone", Logger: testLogger(), Host: silentHost{}})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = n.Close() }()
	r := n.Realm("realm1")
	uri := func(err error) string {
		if refused, ok := errors.AsType[*registry.Error](err); ok {
			return refused.URI
		}
		return fmt.Sprint(err)
	}
	for _, test := range []struct {
		procedure     string
		first, second registry.Policy
		want          string
	}{
		{"com.example.shared", registry.RoundRobin, registry.RoundRobin, "<nil>"},
		{"com.example.other", registry.RoundRobin, registry.First, wamp.ErrInvocationPolicyMismatch},
		{"com.example.single", registry.Single, registry.Single, wamp.ErrProcedureAlreadyExists},
	} {
		// Send two requests without waiting for the first answer, and a third after both answers.
		answers := make(chan error, 2)
		for _, invoke := range []registry.Policy{test.first, test.second} {
			r.Register(Registration{URI: test.procedure, Invoke: invoke, Session: 1, Callee: &echo{}},
				func(_ wamp.ID, err error) { answers <- err })
		}
		if first, second := <-answers, <-answers; first != nil || uri(second) != test.want {
			t.Errorf("registering %s twice: got %v, then %v; want nil, then %s", test.procedure, first, second, test.want)
		}
		if err := register(t, r, test.procedure, test.second, 1, &echo{}); uri(err) != test.want {
			t.Errorf("registering %s a third time: got %v, want %s", test.procedure, err, test.want)
		}
		if p, _ := n.Procedure(registry.ProcedureKey{Realm: "realm1", URI: test.procedure}); len(p.Callees) != 1 {
			t.Errorf("%s lists the session %d times, want once", test.procedure, len(p.Callees))
		}
	}
}
