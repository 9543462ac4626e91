package contract

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// In the game of docs/fleets.md and docs/events.md, the active instance serves all worlds and alone books the decisions.
func TestWorldsGuide(t *testing.T) {
	t.Parallel()
	const example = "../../examples/guides/worlds/"
	_, pythonEnv := python(t, *pythonNewest)
	_, javascriptEnv := javascript(t, newestModules)
	for name, program := range map[string]struct{ command, env []string }{
		"python":     {[]string{*pythonNewest, "-B", example + "game.py"}, pythonEnv},
		"javascript": {[]string{"node", example + "game.js"}, javascriptEnv},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t)
			f.start(setup{documents: guideDocuments(t, example+"game.yaml")})
			start := func(instance string) *process {
				p := startProcess(t, instance, program.command, append(f.settings(instance), program.env...)...)
				testwait.Poll(t, patience, pollInterval, instance+" to be ready", func() bool { return strings.Contains(p.log(), "ready (procedures") })
				return p
			}
			a := start("a")
			b := start("b")
			player := f.peer(0)
			const worlds = 20
			for i := range worlds {
				must.Succeed(t, player.Publish(t.Context(), "com.game.created", fmt.Sprint("w", i)))
			}
			expectWorldsAt := func(instance string) {
				for i := range worlds {
					world := fmt.Sprint("w", i)
					if got := awaitResult(t, player, "com.game.world."+world+".describe"); got != world+" at "+instance {
						t.Errorf("the world answers %q, want the instance %s", got, instance)
					}
				}
			}
			expectWorldsAt("a")
			must.Succeed(t, player.Publish(t.Context(), "com.game.decided", "first"))
			a.awaitOutput("a books first")

			f.switchover("game", "b")
			expectWorldsAt("b")
			must.Succeed(t, player.Publish(t.Context(), "com.game.decided", "second"))
			b.awaitOutput("b books second")

			a.stop()
			b.stop()
			if got := a.output() + b.output(); strings.Count(got, "books") != 2 {
				t.Errorf("want each decision booked once, got\n%s", got)
			}
			if log := a.log() + b.log(); strings.Contains(log, "WampService") {
				t.Errorf("want no warning about the WampService, got\n%s", log)
			}
		})
	}
}

// guideDocuments returns a manifest of the manual as the value of setup.documents.
func guideDocuments(t *testing.T, path string) string {
	t.Helper()
	manifest, err := os.ReadFile(path)
	must.Succeed(t, err)
	return "---\n" + strings.ReplaceAll(string(manifest), "demo", "contract")
}

// awaitResult calls a procedure as soon as it is registered, and returns its result as text.
func awaitResult(t *testing.T, caller *client.Client, uri string, args ...any) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	result, err := caller.Call(ctx, uri, append(args, client.CallOptions{Retry: true})...)
	must.Succeed(t, err)
	return fmt.Sprint(result.Args()[0])
}
