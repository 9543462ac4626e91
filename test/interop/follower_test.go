package interop

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	own "github.com/wamp-operator/wamp-operator/router/client"
)

const followedRealm = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: realm1}
spec:
  clusterRef: {name: dev}
  realm: realm1
  anonymous: {role: all}
  eventHistory: [{uri: com.example.greeting, limit: 2}]
  roles:
  - name: all
    permissions: [{uri: com.example.greeting, allow: [publish, subscribe]}, {uri: wamp., match: prefix, allow: [call]}]
`

// The recipes of docs/events.md receive the events that were published while they had no session, or report a gap.
func TestFollowerExamples(t *testing.T) {
	t.Parallel()
	interpreter, err := python()
	must.Succeed(t, err)
	port, err := freePort()
	must.Succeed(t, err)
	file, url := filepath.Join(t.TempDir(), "realm.yaml"), fmt.Sprintf("ws://127.0.0.1:%d/ws", port)
	must.Succeed(t, os.WriteFile(file, []byte(followedRealm), 0o600))
	startExampleProcess(t, []string{program, "dev", "--replicas", "1", "--listen", fmt.Sprint("127.0.0.1:", port), "-f", file}).awaitOutput("ready after")
	admin, err := own.Dial(t.Context(), own.Config{Addresses: []string{url}, Realm: "realm1"})
	must.Succeed(t, err)
	defer admin.Close()
	for _, command := range [][]string{{interpreter, "../../examples/python/follower.py"}, {"node", "../../examples/javascript/follower.js"}} {
		p := startExample(t, command, "WAMP_ADDRESS="+url)
		p.awaitOutput(packageReady)
		for _, step := range [][2]string{{"a b", "event a\nevent b\n"}, {"c d e f", "event c\nevents may be missing\nevent e\nevent f\n"}} {
			must.Succeed(t, p.Signal(syscall.SIGSTOP))
			for i, v := range strings.Fields(step[0]) {
				must.Succeed(t, admin.Publish(t.Context(), "com.example.greeting", v, own.Options{"acknowledge": true}))
				// Kill the sessions after the first event, so that it arrives together with GOODBYE, as in a rollout.
				if i == 0 {
					_, err := admin.Call(t.Context(), "wamp.session.kill_all")
					must.Succeed(t, err)
				}
			}
			must.Succeed(t, p.Signal(syscall.SIGCONT))
			// Wait for each line separately, because the log of the reconnect can appear between the lines.
			for line := range strings.Lines(step[1]) {
				before := p.awaitOutput(line)
				if strings.Contains("\n"+before, "\nevent") {
					t.Errorf("%s printed an unexpected event: %q", command, before)
				}
			}
		}
	}
}

// The follower examples work with the defaults of wamp-router dev and with examples/wamp.yaml.
func TestFollowersWorkAsShipped(t *testing.T) {
	t.Parallel()
	interpreter, err := python()
	if err != nil {
		t.Fatal(err)
	}
	for _, flags := range [][]string{nil, {"--replicas", "3", "-f", "../../examples/wamp.yaml"}} {
		address := "WAMP_ADDRESS=ws://" + startDev(t, flags...) + "/ws"
		startExample(t, []string{interpreter, "../../examples/python/service.py"}, address)
		startExample(t, []string{interpreter, "../../examples/python/caller.py"}, address)
		startExample(t, []string{interpreter, "../../examples/python/follower.py"}, address).awaitOutput("event world")
		startExample(t, []string{"node", "../../examples/javascript/follower.js"}, address).awaitOutput("event world")
	}
}
