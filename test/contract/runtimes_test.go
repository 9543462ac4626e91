package contract

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// nightlyModule returns the first path that matches a pattern in the modules that only make test-contract LEVEL=long installs.
func nightlyModule(t *testing.T, pattern string) string {
	t.Helper()
	testrun.Need(t, testrun.Long)
	pattern, err := filepath.Abs(filepath.Join("frameworks/node_modules", pattern))
	must.Succeed(t, err)
	found, _ := filepath.Glob(pattern)
	if len(found) == 0 {
		t.Fatalf("%s is missing: run make test-contract LEVEL=long", pattern)
	}
	return found[0]
}

// Under Bun, a service keeps an idle connection open, and still detects a dead router.
func TestBun(t *testing.T) {
	bun := nightlyModule(t, "@oven/bun-*/bin/bun")
	program := filepath.Join(javascriptProject(t, "programs"), "program.js")
	for name, scenario := range map[string]func(*testing.T, *fixture){
		"QuietConnection": quietConnection, "FrozenRouter": frozenRouter, "Rollout": rollout, "SIGTERM": sigterm, "Values": values,
		"SlowReader": slowReader, "LogIn": logIn,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t)
			f.command = []string{bun, "--no-install", program}
			f.env = []string{"DO_NOT_TRACK=1"}
			scenario(t, f)
		})
	}
}

// quietConnection makes a call that lasts three times the silence timeout.
func quietConnection(t *testing.T, f *fixture) {
	f.start(setup{})
	one := f.service("one", "WAMP_SILENCE_TIMEOUT=4")
	answer := f.caller().do(callOf("slow", charge, "slow", 12_000))
	if connections := strings.Count(one.log(), "connected to"); answer.Error != "" || connections != 1 {
		t.Errorf("answer = %+v after %d connections, want a result on the first connection", answer, connections)
	}
}

// The example's service runs from a bundle that webpack has made with the manual's setting.
func TestWebpack(t *testing.T) {
	webpack := nightlyModule(t, "webpack")
	project := javascriptProject(t, "../../examples/javascript")
	run(t, project, "node", "-e", "require("+strconv.Quote(webpack)+`)(
		{ entry: './service.js', target: 'node', mode: 'production', externals: { vertx: 'commonjs vertx' } },
		(error, stats) => { if (error || stats.hasErrors()) throw error ?? stats.toString(); })`)
	must.Succeed(t, os.RemoveAll(filepath.Join(project, "node_modules")))
	f := newFixture(t)
	f.start(setup{})
	startProcess(t, "bundle", []string{"node", filepath.Join(project, "dist", "main.js")}, f.settings("bundle")...).awaitLog(`ready \(`)
	if got := probeOutcome(f.peer(0).Call(t.Context(), "com.example.greet", "world")); got != "Hello world, from bundle" {
		t.Errorf("com.example.greet returned %q, want \"Hello world, from bundle\"", got)
	}
}

// A Next.js site with the manual's code builds with the packaged client. Its server makes a call, and its page subscribes in Chromium.
func TestNextJS(t *testing.T) {
	modules := nightlyModule(t, ".")
	project := javascriptProject(t, "testdata/next")
	must.Succeed(t, os.CopyFS(filepath.Join(project, "app"), os.DirFS("testdata/next/app")))
	// Copy the modules, because Turbopack does not follow symlinks that lead out of the project.
	run(t, project, "cp", "-R", modules, ".")
	f := newFixture(t)
	f.start(setup{})
	env := append(f.settings("site"), "NEXT_TELEMETRY_DISABLED=1", "NEXT_IGNORE_INCORRECT_LOCKFILE=1", "NEXT_PUBLIC_ROUTER="+f.address(0))
	next := filepath.Join(project, "node_modules", ".bin", "next")
	if startProcess(t, "next build", []string{next, "build", project}, env...).exitCode() != 0 {
		t.Fatal("the build has failed")
	}
	site := startProcess(t, "next start", []string{next, "start", project, "--hostname", f.ip, "--port", "0"}, env...)
	site.awaitOutput("Ready")
	url := regexp.MustCompile(`http://[\d.]+:\d+`).FindString(site.output())

	backend := f.peer(0)
	_, err := backend.Register(t.Context(), "com.example.greet", client.Func(func(_ context.Context, _ *client.Invocation, name string) (string, error) {
		return "hello " + name, nil
	}))
	must.Succeed(t, err)
	expectBody(t, url+"/greeting", "hello world")

	p := f.browse(project, "")
	must.Succeed(t, chromedp.Do(p.ctx, chromedp.Navigate(url)))
	p.awaitTexts("#state", "ready")
	must.Succeed(t, backend.Publish(t.Context(), "com.chat.lobby", "welcome"))
	p.awaitTexts("h2", "welcome")
}
