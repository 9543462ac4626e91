package standalone

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/routerproc"
	"github.com/wamp-operator/wamp-operator/internal/testing/testproc"
)

const (
	rotatedPrincipal = "principals: [{authid: worker, role: all, wampcra: {secretRef: {name: worker, key: secret}}}]"
	rotatedSecret    = "---\n{apiVersion: v1, kind: Secret, metadata: {name: worker}, stringData: {secret: the-old-secret}}\n"
)

// registerThroughRestart runs wamp register with a secret in a file, and calls change while the router is down. The command has to
// serve again after the restart.
func registerThroughRestart(f *fixture, change func(secretFile string)) {
	replicas, err := routerproc.Cluster{
		Name: "test", Host: routerproc.PrivateHost(), Replicas: []string{"r0"}, Dir: f.dir,
		Documents: f.write("documents.yaml", fmt.Sprintf(openRealm, rotatedPrincipal)+rotatedSecret),
	}.Write()
	must.Succeed(f.t, err)
	replica := replicas[0]
	url := "ws://" + replica.Address + "/ws"
	router := f.startRouter("router", replica)
	must.Succeed(f.t, router.AwaitReady(replica.Admin, patience))
	file := f.write("secret", "the-old-secret")
	cmd := f.wampCommand("register", "com.echo", "--echo",
		"--address", url, "--method", "wampcra", "--authid", "worker", "--secret-file", file)
	log := f.logFile("register")
	testproc.StartFor(f.t, cmd, testproc.Options{Log: log})
	awaitService := func() {
		caller := f.joinAt(url, "caller")
		defer caller.Close()
		f.require("the command to serve", func() bool {
			if strings.Contains(f.read(log), "authentication_denied") {
				f.t.Fatal("the command's login was denied")
			}
			_, err := caller.Call(f.ctx, "com.echo")
			return err == nil
		})
	}
	awaitService()
	must.Succeed(f.t, router.Kill())
	change(file)
	must.Succeed(f.t, f.startRouter("restarted", replica).AwaitReady(replica.Admin, patience))
	awaitService()
}

func TestCommandLogsInWithARotatedSecret(t *testing.T) {
	f := newFixture(t)
	registerThroughRestart(f, func(string) {
		for _, name := range []string{"secret", "documents.yaml"} {
			f.write(name, strings.ReplaceAll(f.read(f.dir+"/"+name), "the-old-secret", "the-new-secret"))
		}
	})
}

// The command keeps its secret after the file is deleted, as a script may do once the command is running.
func TestCommandKeepsASecretWhoseFileIsDeleted(t *testing.T) {
	registerThroughRestart(newFixture(t), func(file string) { must.Succeed(t, os.Remove(file)) })
}
