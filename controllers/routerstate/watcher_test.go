package routerstate

import (
	"context"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/types"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

var demo = types.NamespacedName{Namespace: "apps", Name: "demo"}

// network fakes routers by the IP addresses of their pods. It uses no sockets, so tests can run on synctest's clock.
type network struct {
	mu    sync.Mutex
	pipes map[string]*io.PipeWriter
	// refuse holds the addresses that refuse connections. dials counts the connection attempts for each address.
	refuse map[string]bool
	dials  map[string]int
	token  string
}

func newNetwork() *network {
	return &network{pipes: map[string]*io.PipeWriter{}, refuse: map[string]bool{}, dials: map[string]int{}, token: "secret"}
}

func (n *network) RoundTrip(request *http.Request) (*http.Response, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	host := request.URL.Hostname()
	n.dials[host]++
	if n.refuse[host] {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}
	}
	if request.URL.Port() != "9090" || request.URL.Path != "/v1/state" || request.URL.RawQuery != "watch=true&procedures=declared" {
		return &http.Response{StatusCode: http.StatusNotFound, Status: "404 Not Found", Body: http.NoBody, Request: request}, nil
	}
	if request.Header.Get("Authorization") != "Bearer "+n.token {
		return &http.Response{StatusCode: http.StatusUnauthorized, Status: "401 Unauthorized", Body: http.NoBody, Request: request}, nil
	}
	reader, writer := io.Pipe()
	n.pipes[host] = writer
	context.AfterFunc(request.Context(), func() { reader.CloseWithError(request.Context().Err()) })
	return &http.Response{StatusCode: http.StatusOK, Status: "200 OK", Body: reader, Request: request}, nil
}

func (n *network) dialed(host string) int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.dials[host]
}

func (n *network) disconnect(host string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.refuse[host] = true
}

func (n *network) pipe(host string) *io.PipeWriter {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.pipes[host]
}

func (n *network) send(t *testing.T, host string, line v1alpha1.RouterState) {
	t.Helper()
	data, err := json.Marshal(line)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := n.pipe(host).Write(append(data, '\n')); err != nil {
		t.Fatal(err)
	}
	synctest.Wait()
}

// harness holds a Watcher, its fake routers and the changes that it has reported.
type harness struct {
	*network
	*Watcher
	mu      sync.Mutex
	changes []Change
}

func run(t *testing.T, test func(t *testing.T, h *harness)) {
	synctest.Test(t, func(t *testing.T) {
		h := &harness{network: newNetwork()}
		h.Watcher = New(Options{Client: &http.Client{Transport: h.network}, Log: logr.Discard()})
		h.Subscribe(func(c Change) {
			h.mu.Lock()
			defer h.mu.Unlock()
			h.changes = append(h.changes, c)
		})
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error)
		go func() { done <- h.Start(ctx) }()
		test(t, h)
		// A synctest bubble ends only after all its goroutines have, so a leaked stream fails the test.
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}

// takeChanges returns the changes that were reported since the last call, merged into one.
func (h *harness) takeChanges() (all Change) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, c := range h.changes {
		all.Replicas = all.Replicas || c.Replicas
		all.All = all.All || c.All
		all.Hashes = append(all.Hashes, c.Hashes...)
		all.Procedures = append(all.Procedures, c.Procedures...)
	}
	h.changes = nil
	return all
}

func target(i string) Target {
	return Target{Replica: "demo-" + i, UID: types.UID(i), IP: "10.0.0." + i}
}

func complete(replica, hash string, procedures ...v1alpha1.RouterProcedureState) v1alpha1.RouterState {
	return v1alpha1.RouterState{Complete: true, Procedures: procedures, Router: &v1alpha1.RouterReplicaState{
		Replica: replica, Ready: true, Documents: v1alpha1.RouterDocumentsState{Hash: hash},
	}}
}

func (h *harness) expectReachability(t *testing.T, want Reachability) {
	t.Helper()
	if got := h.View(demo).Reachability; got != want {
		t.Errorf("reachability %d, want %d", got, want)
	}
}

// A cluster goes from Unknown to Reachable as its routers report, and a broken stream is reopened.
func TestWatch(t *testing.T) {
	run(t, func(t *testing.T, h *harness) {
		h.expectReachability(t, Unknown)
		h.Watch(demo, []Target{target("0"), target("1")}, "secret")
		synctest.Wait()
		h.expectReachability(t, Unknown)

		h.send(t, "10.0.0.0", complete("demo-0", "h1", procedure("x", callee("demo-0", 1, 10), callee("demo-1", 2, 20))))
		h.expectReachability(t, Reachable)
		if c := h.takeChanges(); !c.All || !slices.Contains(names(c.Procedures), "x") || !slices.Equal(c.Hashes, []string{"h1"}) {
			t.Errorf("change = %+v, want All, the procedure x and the hash h1", c)
		}
		if p, _ := h.Procedure(demo, keyNamed("x")); len(p.Callees) != 2 {
			t.Errorf("callees = %v, want 2, including the callee of the router that has not reported yet", p.Callees)
		}
		h.send(t, "10.0.0.1", complete("demo-1", "h1"))
		if p, _ := h.Procedure(demo, keyNamed("x")); len(p.Callees) != 1 {
			t.Errorf("callees = %v, want 1 after the second callee's router has reported it gone", p.Callees)
		}
		h.takeChanges()

		// A new session count is not reported as a change, because no status shows it.
		busy := complete("demo-0", "h1")
		busy.Router.Sessions = 17
		h.send(t, "10.0.0.0", v1alpha1.RouterState{Router: busy.Router})
		if c := h.takeChanges(); c.Replicas || c.All || len(c.Hashes)+len(c.Procedures) > 0 {
			t.Errorf("change after a new session count = %+v, want none", c)
		}
		h.send(t, "10.0.0.0", v1alpha1.RouterState{Router: complete("demo-0", "h2").Router})
		if c := h.takeChanges(); !c.Replicas || c.All || len(c.Hashes) != 2 {
			t.Errorf("change = %+v after a new snapshot, want both hashes", c)
		}

		// A broken stream is reopened, and its procedures are reported as changed.
		if err := h.pipe("10.0.0.0").Close(); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		if r := h.View(demo).Replicas["demo-0"]; r.Connected || r.Serving() || r.Trouble != "the router closed the stream" {
			t.Errorf("replica = %+v, want it disconnected because the router closed the stream", r)
		}
		if c := h.takeChanges(); !slices.Contains(names(c.Procedures), "x") || c.All {
			t.Errorf("change = %+v, want the procedure x and not All", c)
		}
		time.Sleep(time.Second)
		h.send(t, "10.0.0.0", complete("demo-0", "h2"))
		if r := h.View(demo).Replicas["demo-0"]; !r.Serving() || r.Trouble != "" {
			t.Errorf("replica = %+v, want it serving without an error", r)
		}
		if c := h.takeChanges(); !slices.Contains(names(c.Procedures), "x") {
			t.Errorf("change = %+v, want the procedure x, which was removed while the stream was broken", c)
		}

		// The stream of a deleted pod is closed. Without pods, the cluster has no routers.
		h.Watch(demo, []Target{target("1")}, "secret")
		if _, still := h.View(demo).Replicas["demo-0"]; still {
			t.Error("the view still contains the deleted pod demo-0")
		}
		h.Watch(demo, nil, "secret")
		h.expectReachability(t, NoRouters)
		h.Watch(demo, []Target{target("1")}, "secret")
		h.expectReachability(t, Unknown)
		h.Forget(demo)
		h.expectReachability(t, Unknown)
	})
}

// When no router is connected any more, the last reports count for Options.Grace.
func TestGrace(t *testing.T) {
	run(t, func(t *testing.T, h *harness) {
		h.Watch(demo, []Target{target("0")}, "secret")
		synctest.Wait()
		h.send(t, "10.0.0.0", complete("demo-0", "h1", procedure("x", callee("demo-0", 1, 10))))
		h.disconnect("10.0.0.0")
		h.takeChanges()
		if err := h.pipe("10.0.0.0").Close(); err != nil {
			t.Fatal(err)
		}
		time.Sleep(4 * time.Second)
		h.expectReachability(t, Reachable)
		if c := h.takeChanges(); c.All || len(c.Hashes) > 0 {
			t.Errorf("change within the grace period = %+v, want neither All nor hashes", c)
		}
		if v := h.View(demo); v.ServingHashes()["demo-0"] != "h1" {
			t.Errorf("view = %+v, want demo-0 still serving h1", v)
		}
		time.Sleep(2 * time.Second)
		synctest.Wait()
		h.expectReachability(t, Unreachable)
		if c := h.takeChanges(); !c.All {
			t.Errorf("change after the grace period = %+v, want All", c)
		}
		if v := h.View(demo); len(v.ServingHashes()) != 0 || !strings.Contains(v.Replicas["demo-0"].Trouble, "connection refused") {
			t.Errorf("view = %+v, want no serving router, and connection refused for demo-0", v)
		}
		if r := h.View(demo).Replicas["demo-0"]; !r.RefusesConnections || r.RejectsToken {
			t.Errorf("demo-0 = %+v, want only RefusesConnections", r)
		}
	})
}

// A cluster whose routers never answer becomes Unreachable after the grace period, instead of staying Unknown.
func TestNeverHeard(t *testing.T) {
	run(t, func(t *testing.T, h *harness) {
		h.Watch(demo, []Target{target("0")}, "wrong")
		time.Sleep(6 * time.Second)
		synctest.Wait()
		h.expectReachability(t, Unreachable)
		if r := h.View(demo).Replicas["demo-0"]; !strings.Contains(r.Trouble, "401") || !r.RejectsToken || r.RefusesConnections {
			t.Errorf("demo-0 = %+v, want status 401, and only RejectsToken", r)
		}
		// Retries back off, so that a hundred unavailable routers do not cause a flood of requests.
		time.Sleep(time.Minute)
		if n := h.dialed("10.0.0.0"); n < 20 || n > 90 {
			t.Errorf("made %d connection attempts in 66 s, want 20 to 90", n)
		}
		// With the right token, the cluster becomes Reachable.
		h.Watch(demo, []Target{target("0")}, "secret")
		synctest.Wait()
		h.send(t, "10.0.0.0", complete("demo-0", "h1"))
		h.expectReachability(t, Reachable)
	})
}

// A router that sends no data counts as disconnected. One that sends empty lines does not.
func TestSilence(t *testing.T) {
	run(t, func(t *testing.T, h *harness) {
		h.Watch(demo, []Target{target("0")}, "secret")
		synctest.Wait()
		h.send(t, "10.0.0.0", complete("demo-0", "h1"))
		for range 10 {
			time.Sleep(5 * time.Second)
			if _, err := h.pipe("10.0.0.0").Write([]byte("\n")); err != nil {
				t.Fatal(err)
			}
		}
		if h.dialed("10.0.0.0") != 1 || !h.View(demo).Replicas["demo-0"].Connected {
			t.Error("empty lines do not keep the stream")
		}
		time.Sleep(view.StreamIdleTimeout + time.Second)
		synctest.Wait()
		if n := h.dialed("10.0.0.0"); n < 2 {
			t.Error("a silent stream is not opened again")
		}
	})
}

// Invalid JSON ends only the current stream, which is then reopened.
func TestGarbage(t *testing.T) {
	run(t, func(t *testing.T, h *harness) {
		h.Watch(demo, []Target{target("0")}, "secret")
		synctest.Wait()
		if _, err := h.pipe("10.0.0.0").Write([]byte("<html>no</html>\n")); err != nil {
			t.Log(err) // the watcher may close the stream before the write is complete
		}
		synctest.Wait()
		if trouble := h.View(demo).Replicas["demo-0"].Trouble; !strings.Contains(trouble, "invalid character") {
			t.Errorf("Trouble = %q, want a JSON syntax error", trouble)
		}
		time.Sleep(time.Second)
		h.send(t, "10.0.0.0", complete("demo-0", "h1"))
		h.expectReachability(t, Reachable)
	})
}

// A new pod with the same name is a different router, so the old pod's report is discarded.
func TestNewPodOfTheSameName(t *testing.T) {
	run(t, func(t *testing.T, h *harness) {
		h.Watch(demo, []Target{target("0")}, "secret")
		synctest.Wait()
		h.send(t, "10.0.0.0", complete("demo-0", "h1", procedure("x", callee("demo-0", 1, 10))))
		h.takeChanges()
		again := target("0")
		again.UID, again.IP = "new", "10.0.0.9"
		h.Watch(demo, []Target{again}, "secret")
		synctest.Wait()
		if _, found := h.Procedure(demo, keyNamed("x")); found {
			t.Error("the callees of the old pod are still there")
		}
		if c := h.takeChanges(); !slices.Contains(names(c.Procedures), "x") || !c.All {
			t.Errorf("change = %+v, want All and the procedure x", c)
		}
		h.send(t, "10.0.0.9", complete("demo-0", "h1"))
		h.expectReachability(t, Reachable)
	})
}

func TestReportsOutlastANewToken(t *testing.T) {
	run(t, func(t *testing.T, h *harness) {
		h.Watch(demo, []Target{target("0")}, "secret")
		synctest.Wait()
		h.send(t, "10.0.0.0", complete("demo-0", "h1", procedure("x", callee("demo-0", 1, 10))))
		for _, token := range []string{"secret", "new"} {
			h.Watch(demo, []Target{target("0")}, token)
			synctest.Wait()
			_, found := h.Procedure(demo, keyNamed("x"))
			if v := h.View(demo); !found || !v.Replicas["demo-0"].Serving() {
				t.Errorf("token %q: procedure found: %t, view %+v; want the procedure found and demo-0 serving", token, found, v)
			}
		}
		time.Sleep(6 * time.Second)
		h.expectReachability(t, Unreachable)
	})
}

func TestReadinessOfARouterChangesItsProcedures(t *testing.T) {
	run(t, func(t *testing.T, h *harness) {
		h.Watch(demo, []Target{target("0"), target("1")}, "secret")
		synctest.Wait()
		x := procedure("x", callee("demo-0", 1, 10), callee("demo-0", 2, 20))
		h.send(t, "10.0.0.0", complete("demo-0", "h1", x))
		line := complete("demo-1", "h1", x)
		for step, ready := range []bool{true, false, true} {
			h.takeChanges()
			line.Router.Ready = ready
			h.send(t, "10.0.0.1", line)
			if c := h.takeChanges(); !c.All && !slices.Contains(names(c.Procedures), "x") {
				t.Errorf("step %d: change %+v lacks the procedure", step, c)
			}
			line = v1alpha1.RouterState{Router: line.Router}
		}
	})
}
