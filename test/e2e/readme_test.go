package e2e

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

var (
	// readmeCommand matches an indented command, or a command after a prompt together with its output.
	readmeCommand = regexp.MustCompile("(?m)^    (\\w.*)$|^\\$ (.*)\\n((?:[^$`].*\\n)*)")
	// varying matches the parts of the output that differ between runs: a callee's router and session id, and an age.
	varying = regexp.MustCompile(`demo-\d/\d+|\b(?:\d+[ms])+\b`)
)

// followREADME installs the operator as hack/kube/README.md describes. Then it runs the README's commands from the heading
// "Install" on, and compares their output with the README. These commands replace the Kubernetes cluster, so this step comes
// last and depends on no other.
func followREADME(t *testing.T, ctx context.Context, h *harness) {
	h.Step("The README, as printed")
	page, err := os.ReadFile(filepath.Join(h.Cluster.Repo, "README.md"))
	must.Succeed(t, err)
	_, guide, _ := strings.Cut(string(page), "\n## Install\n")
	page, err = os.ReadFile(filepath.Join(h.Cluster.Repo, "hack", "kube", "README.md"))
	must.Succeed(t, err)
	_, setup, _ := strings.Cut(string(page), "\n## Install the operator\n")
	setup, _, _ = strings.Cut(setup, "\n## ")
	// Start with an empty kubeconfig, so that the commands must select their cluster and cannot fall back to ~/.kube/config.
	shell := &terminal{harness: h, exports: "export KUBECONFIG=" + os.DevNull}
	compared := 0
	for _, found := range readmeCommand.FindAllStringSubmatch(setup+guide, -1) {
		command := found[1] + found[2]
		h.Command(command)
		if shown := found[3]; shown != "" {
			shell.expect(t, ctx, command, shown)
			compared++
		} else {
			shell.run(t, ctx, command)
		}
	}
	if compared == 0 {
		t.Fatal("the README shows no output of a command")
	}
	shell.run(t, ctx, "make kube-down")
}

// terminal runs commands as one shell would: the variables of an eval apply to the later commands.
type terminal struct {
	*harness
	// exports is a shell script that restores the variables which earlier commands have exported.
	exports string
}

// run returns the standard output of a command, which must succeed.
func (s *terminal) run(t *testing.T, ctx context.Context, command string) string {
	t.Helper()
	script := s.exports + "\n" + command
	setsVariables := strings.HasPrefix(command, "eval ")
	if setsVariables {
		script += "\nexport -p"
	}
	var stderr strings.Builder
	process := s.Cluster.Command(ctx, "sh", "-ec", script)
	process.Stderr = &stderr
	out, err := process.Output()
	if err != nil {
		t.Fatalf("running %s: %v\n%s%s", command, err, out, &stderr)
	}
	if setsVariables {
		s.exports = string(out)
	}
	return string(out)
}

// expect checks the output of a command. It repeats only kubectl get, because a status lags behind the routers.
func (s *terminal) expect(t *testing.T, ctx context.Context, command, shown string) {
	t.Helper()
	words := func(output string) []string { return strings.Fields(varying.ReplaceAllString(output, "*")) }
	s.eventually(t, ctx, time.Minute, "the output\n"+shown, func() (bool, string) {
		out := s.run(t, ctx, command)
		same := slices.Equal(words(out), words(shown))
		if !same && !strings.HasPrefix(command, "kubectl get ") {
			t.Fatalf("%s printed\n%s\nand the README shows\n%s", command, out, shown)
		}
		return same, out
	})
}
