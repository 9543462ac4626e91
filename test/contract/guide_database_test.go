package contract

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/client"
)

func (p *postgres) settings() []string {
	return []string{"PGHOST=" + p.dir, "PGUSER=test", "PGDATABASE=postgres"}
}

const disclosingRealm = `---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: audited}
spec:
  clusterRef: {name: contract}
  realm: audited
  anonymous: {role: all}
  roles:
  - name: all
    permissions: [{uri: com., match: prefix, allow: [call, register], disclose: Always}]
`

// The example of docs/services.md answers its probe, logs caller and trace, and finishes a query during its shutdown.
func TestApplicationGuide(t *testing.T) {
	t.Parallel()
	const folder = "../../examples/guides/application/"
	_, pythonEnv := python(t, *pythonNewest)
	_, javascriptEnv := javascript(t, newestModules)
	database := newPostgres(t)
	database.runWithServer(func() {
		t.Run("python", func(t *testing.T) {
			tryApplication(t, []string{*pythonNewest, "-B", folder + "main.py"}, append(database.settings(), pythonEnv...))
		})
		t.Run("javascript", func(t *testing.T) {
			tryApplication(t, []string{"node", folder + "main.js"}, append(database.settings(), javascriptEnv...))
		})
	})
}

func tryApplication(t *testing.T, command, env []string) {
	const trace = "4bf92f3577b34da6a3ce929d0e0e4736"
	f := newFixture(t)
	f.start(setup{documents: disclosingRealm})
	env = append(env, f.settings("worker")...)
	worker := startProcess(t, "worker", command, append(env, "WAMP_REALM=audited", "HEALTH_HOST="+f.ip)...)
	worker.awaitLog(`ready \(`)
	expectBody(t, "http://"+net.JoinHostPort(f.ip, "8000"), "")
	caller, err := client.Dial(t.Context(), client.Config{Addresses: []string{f.address(0)}, Realm: "audited", SilenceTimeout: patience})
	must.Succeed(t, err)
	defer caller.Close()

	_, err = caller.Call(t.Context(), "com.example.slow_query", 0)
	must.Succeed(t, err)
	worker.awaitLog(`trace=- call .com.example.slow_query. by ['"].+\ntrace=- querying`)

	answered := make(chan error, 1)
	go func() {
		_, err := caller.Call(t.Context(), "com.example.slow_query", 1, client.Options{"_traceparent": "00-" + trace + "-00f067aa0ba902b7-01"})
		answered <- err
	}()
	worker.awaitLog("trace=" + trace + " querying")
	worker.stop()
	must.Succeed(t, <-answered)
}

// In the JavaScript example of docs/jobs.md, a standby repeats the run of a paused instance. When the paused instance resumes,
// it discards its own run.
func TestPeriodicJobsGuide(t *testing.T) {
	t.Parallel()
	const (
		example = "../../examples/guides/periodic-jobs/reports.js"
		work    = "await sleep(500);"
	)
	source, err := os.ReadFile(example)
	must.Succeed(t, err)
	pausing := filepath.Join(t.TempDir(), "reports.js")
	must.Succeed(t, os.WriteFile(pausing, []byte(strings.Replace(string(source), work, "process.kill(process.pid, 'SIGSTOP');", 1)), 0o600))
	_, env := javascript(t, newestModules)
	f := newFixture(t)
	f.start(setup{documents: fmt.Sprintf(serviceDocument, "reports", "5m", "3s", "3s")})
	database := newPostgres(t)
	env = append(env, database.settings()...)
	database.runWithServer(func() {
		one := startProcess(t, "one", []string{"node", pausing}, append(f.settings("one"), env...)...)
		one.awaitOutput("one begins ")
		interrupted := strings.TrimPrefix(one.output(), "one begins ")
		two := startProcess(t, "two", []string{"node", example}, append(f.settings("two"), env...)...)
		two.awaitOutput("two stored " + interrupted)
		one.signal(syscall.SIGCONT)
		one.awaitOutput("one discards " + interrupted)
		one.signal(syscall.SIGKILL)
		testwait.Poll(t, patience, pollInterval, "a further report", func() bool { return strings.Count(two.output(), "stored") > 1 })

		result, err := f.peer(0).Call(t.Context(), "com.reports.list")
		must.Succeed(t, err)
		var reports [][2]any
		must.Succeed(t, result.Decode(&reports))
		first, _ := reports[0][0].(float64)
		for i, report := range reports {
			if report != [2]any{first + float64(2*i), "two"} {
				t.Errorf("a period is missing or stored twice: %v", reports)
			}
		}
		two.stop()
	})
}
