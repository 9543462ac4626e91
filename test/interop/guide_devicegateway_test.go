package interop

import (
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// A device moves between two gateways in each language, and its calls follow it.
func TestFleetsGuideDeviceGateway(t *testing.T) {
	t.Parallel()
	for _, command := range []string{".venv/bin/python gateway.py", "node gateway.js", "go run ."} {
		t.Run(command, func(t *testing.T) {
			t.Parallel()
			g := serviceGuide{newWalkthrough(t)}
			g.copyExample("examples/guides/device-gateway")
			g.open("examples/guides/device-gateway/README.md")
			g.startRouters()
			g.env = append(g.env, "WAMP_ADDRESS=ws://127.0.0.1:"+g.ports[1]+"/ws", "WAMP_SILENCE_TIMEOUT=300")
			if !strings.Contains(g.page, command) {
				t.Fatalf("the page does not show %q", command)
			}
			if command == "go run ." { // the copy of the example is outside the module
				if err := goBuild("./examples/guides/device-gateway"); err != nil {
					t.Fatal(err)
				}
				command = filepath.Join(scratch, "device-gateway")
			}
			g.terminal("INSTANCE=north " + command)
			south := g.terminal("INSTANCE=south " + command)

			awaitAnswer(g, "wamp call gateway.north.attach", "")
			awaitAnswer(g, "wamp call device.d2.read", "d2 at north\n")
			awaitAnswer(g, "wamp call gateway.south.attach", "")
			south.awaitOutput("procedure_already_exists")
			g.run("wamp call gateway.north.detach")
			awaitAnswer(g, "wamp call device.d2.read", g.shownAfter("wamp call device.d2.read"))
		})
	}
}

// awaitAnswer repeats the page's command that begins with prefix, until it succeeds and its output contains want.
func awaitAnswer(g serviceGuide, prefix, want string) {
	g.t.Helper()
	for deadline := time.Now().Add(patience); ; time.Sleep(200 * time.Millisecond) {
		got, err := g.output(g.line(prefix))
		if err == nil && strings.Contains(got, want) {
			return
		}
		if time.Now().After(deadline) {
			g.t.Fatalf("%s printed %q (%v), want %q", prefix, got, err, want)
		}
	}
}
