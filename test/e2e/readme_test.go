package e2e

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/test/demo"
)

// readmeCommands matches the block of the README that works on the Kubernetes of the demonstration.
var readmeCommands = regexp.MustCompile(`(?m)^    eval .*\n(?:    kubectl .*\n)+`)

// followREADME pastes those commands into a shell. It needs the state that make demo leaves: one failover has happened.
func followREADME(t *testing.T, ctx context.Context, d *demo.Demo) {
	page, err := os.ReadFile(filepath.Join(d.Cluster.Repo, "README.md"))
	must(t, err)
	script := readmeCommands.Find(page)
	if script == nil {
		t.Fatal("the README has no commands for the Kubernetes of the demonstration")
	}
	shell := d.Cluster.Command(ctx, "sh", "-ec", string(script))
	shell.Env = append(shell.Env, "KUBECONFIG=") // the commands have to find the cluster themselves
	out, err := shell.CombinedOutput()
	if err != nil || !strings.Contains(string(out), "demo-1/") {
		t.Fatalf("the commands have to show an active callee at demo-1 (error: %v):\n%s", err, out)
	}

	for deadline := time.Now().Add(2 * time.Minute); ; time.Sleep(300 * time.Millisecond) {
		procedure, err := d.Procedure(ctx, "primary")
		must(t, err)
		list := procedure.Status.CalleeList
		returned := len(list) == 3 && list[2].Replica == "demo-1"
		if returned && strings.HasPrefix(procedure.Status.ActiveCallee, "demo-2/") {
			break
		}
		if time.Now().After(deadline) {
			t.Fatalf("%s is active among %v, want the callee at demo-2, and that at demo-1 last", procedure.Status.ActiveCallee, list)
		}
	}
	must(t, d.Return(ctx, &demo.Takeover{Pod: "demo-1", Active: "bob"}))
}
