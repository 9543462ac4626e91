package standalone

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/routerproc"
	"github.com/wamp-operator/wamp-operator/internal/testing/testproc"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// patience is the timeout of every wait. It is generous, because its only purpose is to end a test that hangs.
const patience = 2 * time.Minute

// pollInterval is the time between two checks of an awaited condition.
const pollInterval = 20 * time.Millisecond

const openRealm = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: realm1}
spec:
  clusterRef: {name: test}
  realm: realm1
  anonymous: {role: all}
  roles:
  - name: all
    permissions:
    - {uri: "", match: prefix, allow: [call, register, publish, subscribe, disclose]}
    - {uri: wamp.session., match: prefix, allow: [call, subscribe]}
  %s
`

const shopService = `
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: shop}
spec: {clusterRef: {name: test}, realm: realm1, invoke: first, procedures: [{uri: com.shop., match: prefix}]}
`

func TestMain(m *testing.M) {
	goleak.VerifyTestMain(m)
}

// fixture holds the programs and the files of a test.
type fixture struct {
	// router and wamp are the paths of the wamp-router and wamp binaries.
	router, wamp string
	t            *testing.T
	ctx          context.Context
	dir          string
}

// newFixture makes the test parallel, and skips it under -short.
func newFixture(t *testing.T) *fixture {
	testrun.Need(t, testrun.Gate)
	f := &fixture{router: os.Getenv("WAMP_ROUTER"), wamp: os.Getenv("WAMP"), t: t, dir: t.TempDir()}
	if f.router == "" || f.wamp == "" {
		testrun.Missing(t, "WAMP_ROUTER and WAMP do not name the programs; make test-interop sets them")
	}
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), 2*patience)
	t.Cleanup(cancel)
	f.ctx = ctx
	return f
}

func (f *fixture) startRouter(name string, replica routerproc.Replica) *routerproc.Process {
	process, err := routerproc.Start(routerproc.Options{Program: f.router, Configuration: replica.Configuration, Log: f.logFile(name)})
	must.Succeed(f.t, err)
	// Ignore the error, because the test may already have stopped the router.
	f.t.Cleanup(func() { _ = process.Kill() })
	return process
}

// write writes a file into the fixture's temporary directory, and returns its path.
func (f *fixture) write(name, content string) string {
	path := filepath.Join(f.dir, name)
	must.Succeed(f.t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

func (f *fixture) read(path string) string {
	content, err := os.ReadFile(path)
	must.Succeed(f.t, err)
	return string(content)
}

// logFile returns the path of a new file that is shown if the test fails.
func (f *fixture) logFile(name string) string {
	path := f.write(name+".log", "")
	f.t.Cleanup(func() {
		if f.t.Failed() {
			f.t.Logf("%s logged:\n%s", name, f.read(path))
		}
	})
	return path
}

func (f *fixture) require(what string, holds func() bool) {
	f.t.Helper()
	testwait.Poll(f.t, patience, pollInterval, what, holds)
}

func (f *fixture) joinAt(url, instance string) *client.Client {
	c, err := client.Dial(f.ctx, client.Config{Addresses: []string{url}, Realm: "realm1", Instance: instance})
	must.Succeed(f.t, err)
	f.t.Cleanup(c.Close)
	return c
}

// wampCommand returns a wamp command that sees neither the contexts nor the WAMP_ variables of the developer's shell.
func (f *fixture) wampCommand(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(f.ctx, f.wamp, args...)
	cmd.Env = append(testproc.CleanEnv(), "WAMP_CONFIG="+filepath.Join(f.dir, "contexts"))
	return cmd
}

// runWamp runs the wamp command, and returns its combined output and its exit status.
func (f *fixture) runWamp(args ...string) (output string, status int) {
	cmd := f.wampCommand(args...)
	out, err := cmd.CombinedOutput()
	if _, exited := errors.AsType[*exec.ExitError](err); !exited {
		must.Succeed(f.t, err)
	}
	return string(out), cmd.ProcessState.ExitCode()
}
