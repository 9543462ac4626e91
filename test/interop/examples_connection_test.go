package interop

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testproxy"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	own "github.com/wamp-operator/wamp-operator/router/client"
)

var exampleLanguages = []string{"python", "javascript", "go"}

// startExample starts a program of the examples with further environment variables.
func startExample(t *testing.T, command []string, env ...string) *exampleProcess {
	t.Helper()
	packages := []string{"NODE_PATH=autobahn/node_modules", "PYTHONPATH=../../clients/python", "PYTHONDONTWRITEBYTECODE=1"}
	return startExampleProcess(t, command, append(packages, env...)...)
}

// startDev starts wamp-router dev, by default with one router, and returns the host and port of the first.
func startDev(t *testing.T, flags ...string) string {
	t.Helper()
	routers := startExampleProcess(t, append([]string{program, "dev", "--replicas", "1", "--listen", "127.0.0.1:0"}, flags...))
	routers.awaitOutput("ws://")
	return routers.awaitOutput("/ws")
}

// The examples' service and caller skip an address that hangs, and leave a router that dies without closing its connections.
func TestExamplesLeaveADeadRouter(t *testing.T) {
	t.Parallel()
	for _, language := range exampleLanguages {
		t.Run(language, func(t *testing.T) {
			t.Parallel()
			commands := exampleCommands(t, language)
			router := startDev(t)
			hanging := testproxy.Start(t, router)
			hanging.Mute(testproxy.Both)
			dying := testproxy.Start(t, router)
			spare := testproxy.Start(t, router)
			// The programs choose an address at random. Block the spare proxy until they have connected through the dying one.
			spare.Mute(testproxy.Both)
			// Delay redialing, so that the programs keep their first connection even on a busy machine.
			first := []string{"WAMP_REDIAL_AFTER=3", "WAMP_ADDRESS=" + dying.URL() + "," + hanging.URL() + "," + spare.URL()}
			service := startExample(t, commands["service"], append(first, "INSTANCE=one")...)
			caller := startExample(t, commands["caller"], first...)
			caller.awaitOutput("Hello world, from one")

			dying.Mute(testproxy.Both)
			spare.Mute(testproxy.Neither)
			died := time.Now()
			service.awaitOutput("the router sent nothing for")
			caller.awaitOutput("the router sent nothing for")
			if took := time.Since(died); testrun.AtLeast(testrun.Long) && took > 9*time.Second {
				t.Errorf("detecting the dead router took %v, want at most 9s", took)
			}
			caller.awaitOutput("Hello world, from one")
		})
	}
}

// The examples keep a slow connection although pings queue behind their data. A call takes 4 s to reach the service, and its event and
// result take 8 s to return.
func TestExamplesStayOnASlowLine(t *testing.T) {
	t.Parallel()
	for _, language := range exampleLanguages {
		t.Run(language, func(t *testing.T) {
			t.Parallel()
			router := startDev(t)
			slow := testproxy.Start(t, router)
			startExample(t, exampleCommands(t, language)["service"], "WAMP_ADDRESS="+slow.URL())
			ctx, cancel := context.WithTimeout(t.Context(), patience)
			defer cancel()
			caller, err := own.Dial(ctx, own.Config{Addresses: []string{"ws://" + router}, Realm: "realm1"})
			if err != nil {
				t.Fatal(err)
			}
			defer caller.Close()
			for ctx.Err() == nil {
				if _, err := caller.Call(ctx, "com.example.greet", "world"); err == nil {
					break
				}
				time.Sleep(50 * time.Millisecond)
			}
			slow.BytesPerSecond.Store(10_000)
			if _, err := caller.Call(ctx, "com.example.greet", strings.Repeat("x", 40_000)); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestExamplesLogInOverTLS(t *testing.T) {
	t.Parallel()
	// The subtests run sequentially, because they share the routers.
	for _, language := range exampleLanguages {
		t.Run(language, func(t *testing.T) {
			commands := exampleCommands(t, language)
			ticket := filepath.Join(t.TempDir(), "ticket")
			write := func(text string) {
				if err := os.WriteFile(ticket, []byte(text+"\n"), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			env := []string{
				"WAMP_ADDRESS=wss://" + secure.replicas[0] + "/ws", "WAMP_REALM=com.myapp.users",
				"WAMP_AUTHID=alice", "WAMP_TICKET_FILE=" + ticket, "INSTANCE=" + language,
			}
			write("ticket of alice")
			untrusting := startExample(t, commands["subscriber"], env...)
			untrusting.awaitOutput("certificate")
			untrusting.stop()

			env = append(env, "WAMP_CA_FILE="+certificates.ca)
			write("an expired ticket")
			service := startExample(t, commands["service"], env...)
			service.awaitOutput("wamp.error.authentication_denied")
			write("ticket of alice")
			caller := startExample(t, commands["caller"], env...)
			caller.awaitOutput("Hello world, from " + language)
			caller.stop()
			service.stop()
		})
	}
}

// The script of docs/testing.md gives a command the addresses of the routers, and exits with its status.
func TestScriptForCI(t *testing.T) {
	t.Parallel()
	script := exec.CommandContext(t.Context(), "../../examples/ci.sh", "../../examples/wamp.yaml",
		"sh", "-c", `echo "$WAMP_ADDRESS"; "$0" call wamp.session.count && "$0" status --admin "$WAMP_ADMIN" && exit 7`, built(t, commandProgram))
	script.Env = append(os.Environ(), "PATH="+filepath.Dir(program)+":"+os.Getenv("PATH"), "WAMP_CONFIG="+filepath.Join(t.TempDir(), "none"))
	out, _ := script.CombinedOutput()
	if script.ProcessState.ExitCode() != 7 || strings.Count(string(out), "/ws,ws://") != 2 {
		t.Errorf("ci.sh ended with %v, want exit status 7 and three router addresses in its output:\n%s", script.ProcessState, out)
	}
}
