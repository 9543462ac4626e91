package contract

import (
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

// The helpers that users have copied from the examples of 0.4.0 work with these routers.
func TestCopiedHelpers(t *testing.T) {
	t.Parallel()
	for name, command := range map[string]func(program string) []string{
		"python": func(program string) []string {
			return []string{*pythonOldest, "-B", "testdata/copied/python/" + program + ".py"}
		},
		"javascript": func(program string) []string {
			return []string{"node", "testdata/copied/javascript/" + program + ".js"}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t)
			// Use a short lease, because the copied helpers wait for a fifth of its duration at SIGTERM.
			f.start(setup{lease: "20s"})
			start := func(program, instance string) *process {
				return startProcess(t, instance, command(program), append(f.settings(instance), "NODE_PATH="+newestModules)...)
			}
			one := start("service", "one")
			one.awaitOutput("one is active")
			two := start("service", "two")
			two.awaitOutput("two is standby")
			caller := start("caller", "caller")
			caller.awaitOutput("Hello world, from one")
			f.switchover("example", "two")
			two.awaitOutput("two is active")
			caller.awaitOutput("Hello world, from two")

			pay := start("pay", "pay")
			pay.awaitOutput("call failed:")
			if n := strings.Count(pay.output(), "booked"); n != 1 {
				t.Errorf("the payment was booked %d times, want 1", n)
			}

			one.stop()
			must.Succeed(t, f.routers[0].Terminate(patience))
			f.startRouter(0)
			two.stop()
			start("service", "three").awaitOutput("three is active")
			caller.awaitOutput("Hello world, from three")
		})
	}
}
