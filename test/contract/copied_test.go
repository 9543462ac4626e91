package contract

import (
	"strings"
	"testing"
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
			w := newWorld(t)
			// Use a short lease, because the copied helpers wait for a fifth of its duration at SIGTERM.
			w.start(setup{lease: "20s"})
			start := func(program, instance string) *process {
				return startProcess(t, instance, command(program), append(w.settings(instance), "NODE_PATH="+newestModules)...)
			}
			one := start("service", "one")
			one.prints("one is active")
			two := start("service", "two")
			two.prints("two is standby")
			caller := start("caller", "caller")
			caller.prints("Hello world, from one")
			w.switchover("example", "two")
			two.prints("two is active")
			caller.prints("Hello world, from two")

			pay := start("pay", "pay")
			pay.prints("call failed:")
			if n := strings.Count(pay.output(), "booked"); n != 1 {
				t.Errorf("the payment was booked %d times, want 1", n)
			}

			one.stop()
			must(t, w.routers[0].Terminate(patience))
			w.startRouter(0)
			two.stop()
			start("service", "three").prints("three is active")
			caller.prints("Hello world, from three")
		})
	}
}
