package contract

import (
	"context"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// These tests run programs that use Autobahn without a client package.

// A caller loses no call when its router stops during the first of two calls. The second call follows after a pause, and so goes
// to the next session.
func TestPlainCallerThatPausesLosesNoCallAtAStop(t *testing.T) {
	t.Parallel()
	_, env := javascript(t, newestModules)
	f := newFixture(t)
	f.start(setup{routers: 3})
	idle := f.peer(0)
	begun, begin := context.WithCancel(t.Context())
	defer begin()
	finished, finish := context.WithCancel(t.Context())
	defer finish()
	_, err := f.peer(1).Register(t.Context(), "com.work", func(_ context.Context, call *client.Invocation) (any, error) {
		begin()
		<-finished.Done()
		return call.Args()[0], nil
	})
	must.Succeed(t, err)
	caller := startProcess(t, "caller", []string{"node", "testdata/autobahn/pauses.js"}, append(env, "ROUTERS="+f.address(0)+","+f.address(1))...)
	testwait.Poll(t, patience, pollInterval, "the first call", func() bool { return begun.Err() != nil })
	must.Succeed(t, f.routers[0].Signal(syscall.SIGTERM))
	testwait.Poll(t, patience, pollInterval, "the router to end its idle sessions", func() bool { return idle.Session().ID == 0 })
	finish()
	caller.exitCode()
	if got := caller.output(); got != "first\nsecond\n" {
		t.Errorf("the caller printed %q, want both results", got)
	}
}

// The callee's pings wait behind its results, so the router has to buffer the download instead of holding the callee back.
func TestAutobahnCalleeKeepsItsSessionWhileItsCallerPauses(t *testing.T) {
	testrun.Need(t, testrun.Long)
	t.Parallel()
	f := newFixture(t)
	f.start(setup{})
	callee := startProcess(t, "files", []string{*pythonOldest, "-Bu", "testdata/autobahn/download.py"}, addressEnv(f.address(0)))
	callee.awaitOutput("registered")

	// The Go client would go on reading during the pause.
	conn, err := transport.Dial(t.Context(), f.address(0), wamp.JSON)
	must.Succeed(t, err)
	context.AfterFunc(t.Context(), conn.Abort)
	read := func() string { return string(must.Value(conn.ReadMessage())) }
	roles := map[string]any{"caller": map[string]any{"features": map[string]any{"call_canceling": true, "progressive_call_results": true}}}
	must.Succeed(t, conn.Send(&wamp.Message{Type: wamp.Hello, URI: "realm1", Dict: wamp.MustDict(wamp.JSON, map[string]any{"roles": roles})}))
	read()
	options := wamp.MustDict(wamp.JSON, map[string]any{"receive_progress": true})
	must.Succeed(t, conn.Send(&wamp.Message{Type: wamp.Call, Request: 1, URI: "com.download", Dict: options}))
	time.Sleep(20 * time.Second)
	items := 0
	for strings.Contains(read(), `"progress":true`) {
		items++
	}
	if got := callee.output(); items != 40 || got != "registered\n" {
		t.Errorf("the caller got %d of 40 items, and the callee printed %q", items, got)
	}
}
