package calls_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Removing the permission to call a procedure ends the calls that have not reached a callee, and the calls that send another chunk
// or progressive result. A call that a callee already has still gets its final result. Removing the permission to disclose hides the
// caller from the callee.
func TestPermissionTakenAwayEndsCalls(t *testing.T) {
	t.Parallel()
	procedure := func(uri, spec string) string {
		name := strings.ReplaceAll(uri, ".", "-")
		return strings.NewReplacer("com.example.whoami", uri, "name: whoami", "name: "+name).Replace(suite.Declaration("invoke: single", spec))
	}
	procedures := procedure("com.lost.held", "hold: 1m") + procedure("com.lost.again", "idempotent: true")
	docs := filepath.Join(t.TempDir(), "docs.yaml")
	write := func(permissions ...string) {
		t.Helper()
		if err := os.WriteFile(docs+".next", []byte(suite.RecheckYAML(permissions...)+procedures), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(docs+".next", docs); err != nil {
			t.Fatal(err)
		}
	}
	before := []string{`{uri: com.told, match: prefix, allow: [register, call, disclose]}`}
	write(before...)
	dev := suite.Start(t, 3, func(c *router.DevConfig) { c.Documents = []string{docs} })
	rewrite := func(permissions ...string) {
		hash := dev.Routers[0].State().Documents.Hash
		write(permissions...)
		for _, r := range dev.Routers {
			suite.Eventually(t, "the documents served", func() bool { return r.State().Documents.Hash != hash })
		}
	}
	for _, at := range []int{0, 1} {
		caller, callee, interrupts := suite.Join(t, dev, 0), suite.Join(t, dev, at), suite.NewInbox()
		callee.On(wamp.Interrupt, interrupts.Put)
		register := func(c *wamptest.Client, uri string, options map[string]any) suite.Inbox {
			t.Helper()
			invocations := suite.NewInbox()
			var err error
			suite.Eventually(t, "the callee of the last round gone", func() bool {
				_, err = c.Register(uri, options, invocations.Put)
				return wamptest.URI(err) != wamp.ErrProcedureAlreadyExists
			})
			if err != nil {
				t.Fatal(err)
			}
			return invocations
		}
		held := caller.StartCall("com.lost.held")

		queue := register(callee, "com.lost.queued", map[string]any{"concurrency": 1})
		running, queued := caller.StartCall("com.lost.queued", 1), caller.StartCall("com.lost.queued", 2)
		first := queue.Next(t)
		suite.Metric(t, dev.Routers[0], `wamp_router_calls_queued{realm="realm1"} 1`)

		pieces := register(callee, "com.lost.pieces", nil)
		request, cut := caller.StartOptions("com.lost.pieces", map[string]any{"progress": true}, nil, 1)
		begun := pieces.Next(t)

		parts, results := register(callee, "com.lost.parts", nil), suite.NewInbox()
		_, ended := caller.StartOptions("com.lost.parts", map[string]any{"receive_progress": true}, results.Put)
		endless := parts.Next(t)
		callee.YieldOptions(endless, map[string]any{"progress": true}, 1)
		results.Next(t)

		dying := suite.Join(t, dev, at+1)
		lost := register(dying, "com.lost.again", nil)
		again := caller.StartCall("com.lost.again")
		lost.Next(t)

		curious := register(callee, "com.told", map[string]any{"disclose_caller": true})
		tells := func(want bool) {
			t.Helper()
			answer := caller.StartCall("com.told")
			m := curious.Next(t)
			if _, told := wamptest.Details(m)["caller"]; told != want {
				t.Errorf("the callee is told who calls: %v, want %v", told, want)
			}
			callee.Yield(m)
			if _, err := caller.Await(answer); err != nil {
				t.Error(err)
			}
		}
		tells(true)

		rewrite(`{uri: com.told, match: prefix, allow: [register, call]}`, `{uri: com.lost, match: prefix, allow: [register]}`)
		found := register(callee, "com.lost.held", nil)
		suite.Fails(t, caller, held, wamp.ErrNotAuthorized)
		callee.Yield(first, "done")
		if m, err := caller.Await(running); err != nil || m.Args[0] != "done" {
			t.Errorf("the call that was already delivered returned %v, %v, want done", m, err)
		}
		suite.Fails(t, caller, queued, wamp.ErrNotAuthorized)
		caller.More(request, "com.lost.pieces", false, 2)
		suite.Fails(t, caller, cut, wamp.ErrNotAuthorized)
		if m := interrupts.Next(t); m.Request != begun.Request {
			t.Errorf("INTERRUPT of %d, want %d", m.Request, begun.Request)
		}
		callee.YieldOptions(endless, map[string]any{"progress": true}, 2)
		suite.Fails(t, caller, ended, wamp.ErrNotAuthorized)
		if m := interrupts.Next(t); m.Request != endless.Request {
			t.Errorf("INTERRUPT of %d, want %d", m.Request, endless.Request)
		}
		dying.Kill()
		suite.Fails(t, caller, again, wamp.ErrNotAuthorized)
		tells(false)
		for _, box := range []suite.Inbox{found, queue, pieces} {
			wamptest.Nothing(t, box, caller, callee)
		}
		wamptest.Nothing(t, results, callee, caller)
		rewrite(before...)
		tells(true)
		callee.Kill()
		suite.Eventually(t, "the callee gone", func() bool {
			_, err := caller.Call("com.told")
			return wamptest.URI(err) == wamp.ErrNoSuchProcedure
		})
	}
}
