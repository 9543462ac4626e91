package contract

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/client"
)

const annsSecret = `---
apiVersion: v1
kind: Secret
metadata: {name: customers}
stringData: {ann: sesame}
`

// A React page in StrictMode logs in, and opens and closes views while the routers restart. Each view subscribes and has a procedure.
// The test needs LEVEL=long, because a busy machine can exceed the client's default timeouts.
func TestReactPage(t *testing.T) {
	testrun.Need(t, testrun.Long)
	f := newFixture(t)
	f.start(setup{
		routers: 3, documents: annsSecret,
		realm: "principals: [{authid: ann, role: all, ticket: {secretRef: {name: customers, key: ann}}}]",
	})
	backend := f.peer(2)
	_, err := backend.Register(t.Context(), "com.greet", client.Func(func(_ context.Context, _ *client.Invocation, name string) (string, error) {
		return "hello " + name, nil
	}))
	must.Succeed(t, err)
	p := f.browse(buildReactPage(t), url.Values{"address": {f.address(0), f.address(1)}}.Encode())

	p.awaitTexts("form span", "wamp.error.authentication_denied")
	p.fill("ticket", "sesame")
	p.click("login")
	p.awaitTexts("#state", "ready")
	p.awaitTexts("form")
	p.awaitTexts("h2", "hello first")

	// expectProcedures checks that exactly the open views have a procedure, and that each answers.
	expectProcedures := func(views ...string) {
		t.Helper()
		var want []string
		for _, view := range views {
			uri := "com.view." + view
			want = append(want, uri)
			if got := probeOutcome(backend.Call(t.Context(), uri, client.CallOptions{Retry: true, Timeout: patience})); got != view {
				t.Errorf("%s returned %q, want %q", uri, got, view)
			}
		}
		testwait.Poll(t, patience, pollInterval, fmt.Sprint("the procedures ", want), func() bool {
			return slices.Equal(f.procedures(backend, "com.view."), want)
		})
	}
	// announce publishes an event, and expects it once in each open view.
	var lines []string
	announce := func(views ...string) {
		t.Helper()
		number := len(lines)
		must.Succeed(t, backend.Publish(t.Context(), "com.news", number, client.PublishOptions{Acknowledge: true}))
		for _, view := range views {
			lines = append(lines, fmt.Sprint(view, " ", number))
		}
		p.awaitTexts("li", lines...)
	}
	restart := func(router int, views ...string) {
		t.Helper()
		expectProcedures(views...)
		stopped := make(chan error, 1)
		go func() { stopped <- f.routers[router].Terminate(patience) }()
		for len(stopped) == 0 {
			announce(views...)
		}
		must.Succeed(t, <-stopped)
		f.startRouter(router)
		must.Succeed(t, f.awaitReady(router))
		announce(views...)
		expectProcedures(views...)
	}
	restart(0, "first")
	p.click("second")
	p.awaitTexts("h2", "hello first", "hello second")
	restart(1, "first", "second")
	p.click("first")
	p.awaitTexts("h2", "hello second")
	restart(0, "second")

	for router := range 2 {
		must.Succeed(t, f.routers[router].Terminate(patience))
	}
	p.awaitTexts("#state", "offline")
	p.awaitTexts("form")
	f.startRouter(0)
	p.awaitTexts("#state", "ready")
}

// buildReactPage builds testdata/react outside the checkout. StrictMode has an effect only in React's build for development.
func buildReactPage(t *testing.T) string {
	t.Helper()
	project := javascriptProject(t, "testdata/react")
	link(t, project, "react", "react-dom")
	run(t, project, installed(t, ".bin/esbuild"), "--bundle", "--format=esm", "--jsx=automatic", `--define:process.env.NODE_ENV="development"`,
		"--loader:.html=copy", "--outdir=dist", "app.jsx", "index.html")
	return project
}

// link symlinks modules from newestModules into a project.
func link(t *testing.T, project string, modules ...string) {
	t.Helper()
	for _, module := range modules {
		must.Succeed(t, os.Symlink(installed(t, module), filepath.Join(project, "node_modules", module)))
	}
}
