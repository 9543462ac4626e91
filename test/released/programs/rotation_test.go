package programs

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

const (
	rotatedPrincipal = "principals: [{authid: worker, role: all, wampcra: {secretRef: {name: worker, key: secret}}}]"
	rotatedSecret    = "---\n{apiVersion: v1, kind: Secret, metadata: {name: worker}, stringData: {secret: the-old-secret}}\n"
)

// registerThroughRestart runs wamp register with a secret in a file, and calls change while the router is down. It returns
// what became of the command's next log-in.
func registerThroughRestart(w *world, change func(secretFile string)) string {
	file := w.write("secret", "the-old-secret")
	cmd := w.command([]string{"WAMP_CONFIG=" + w.dir + "/contexts"}, w.wamp, "register", "com.echo", "--echo",
		"--address", w.url(), "--method", "wampcra", "--authid", "worker", "--secret-file", file)
	log, err := os.Create(w.logFile("register"))
	must(w.t, err)
	defer log.Close()
	cmd.Stderr = log
	must(w.t, cmd.Start())
	// The test's context kills the process, so its exit status is irrelevant.
	w.t.Cleanup(func() { _ = cmd.Wait() })
	outcome := func() string {
		caller := w.join("caller")
		defer caller.Close()
		serves := false
		w.await(func() bool {
			_, err := caller.Call(w.ctx, "com.echo")
			serves = err == nil
			return serves || strings.Contains(w.read(log.Name()), "authentication_denied")
		})
		return fmt.Sprint("serves: ", serves)
	}
	if got := outcome(); got != "serves: true" {
		return "before the restart, " + got
	}
	must(w.t, w.process.Kill())
	change(file)
	w.process = w.startRouter("restarted", w.replica, w.product)
	must(w.t, w.process.AwaitReady(w.replica.Admin, patience))
	return outcome()
}

func TestCommandLogsInWithARotatedSecret(t *testing.T) {
	compare(t, scenario{
		release: "0.8.0", realm: rotatedPrincipal, documents: rotatedSecret, outcome: "serves: true", wrongOutcome: "serves: false",
		play: func(w *world) string {
			return registerThroughRestart(w, func(string) {
				for _, name := range []string{"secret", "documents.yaml"} {
					w.write(name, strings.ReplaceAll(w.read(w.dir+"/"+name), "the-old-secret", "the-new-secret"))
				}
			})
		},
	})
}

// The command keeps its secret after the file is deleted, as a script may do once the command is running.
func TestCommandKeepsASecretWhoseFileIsDeleted(t *testing.T) {
	compare(t, scenario{
		release: "0.8.0", realm: rotatedPrincipal, documents: rotatedSecret, outcome: "serves: true",
		play: func(w *world) string {
			return registerThroughRestart(w, func(file string) { must(w.t, os.Remove(file)) })
		},
	})
}
