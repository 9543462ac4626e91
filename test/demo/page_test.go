package demo

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

const pageAddress = "http://127.0.0.1:4711/SECRET/"

// interrupter is an output buffer that cancels a context once the web UI's address is printed, like a user who presses Ctrl-C.
type interrupter struct {
	bytes.Buffer
	cancel context.CancelFunc
}

func (i *interrupter) Write(p []byte) (int, error) {
	n, err := i.Buffer.Write(p)
	if strings.Contains(i.String(), pageAddress) {
		i.cancel()
	}
	return n, err
}

// withPlugin returns a demonstration in a repository whose kubectl-wamp is a script.
func withPlugin(t *testing.T, out *interrupter, script string) *Demo {
	t.Helper()
	programs, repo := t.TempDir(), t.TempDir()
	for path, text := range map[string]string{
		filepath.Join(repo, "plugin"): "#!/bin/sh\n" + script + "\n",
		// The fake go is called as "go build -trimpath -o FILE PACKAGE", so $4 is the output file.
		filepath.Join(programs, "go"): "#!/bin/sh\nmkdir -p bin && cp plugin \"$4\"\n",
	} {
		if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", programs+":"+os.Getenv("PATH"))
	t.Chdir(filepath.Dir(repo))
	d := &Demo{Screen: NewScreen(out), Cluster: &Cluster{Repo: filepath.Base(repo), context: "/the/kubeconfig"}}
	d.terminal = true
	return d
}

// The demonstration ends with the address of the page, which is served until an interrupt.
func TestDemoEndsWithTheAddress(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	out := &interrupter{cancel: cancel}
	d := withPlugin(t, out, `echo "$KUBECONFIG $*" > arguments; echo `+pageAddress+`; exec sleep 60`)
	if err := d.ShowPage(ctx); err != nil {
		t.Fatalf("ShowPage() returned %v after an interrupt, want nil", err)
	}
	if lines := strings.Split(strings.TrimSpace(out.String()), "\n"); strings.TrimSpace(lines[len(lines)-1]) != pageAddress {
		t.Errorf("the last line is not the address:\n%s", out)
	}
	arguments, err := os.ReadFile(filepath.Join(d.Cluster.Repo, "arguments"))
	if want := "/the/kubeconfig ui demo -n wamp-demo --browser=false\n"; err != nil || string(arguments) != want {
		t.Errorf("kubectl-wamp was started with %q (read error: %v), want %q", arguments, err, want)
	}
}

func TestPageThatDoesNotStart(t *testing.T) {
	d := withPlugin(t, &interrupter{}, "echo the cluster does not answer >&2; exit 1")
	if err := d.ShowPage(t.Context()); err == nil || !strings.Contains(err.Error(), "the cluster does not answer") {
		t.Errorf("ShowPage() returned %v, want an error with the plugin's message", err)
	}
}

// If the output is not a terminal, ShowPage prints the command for the page and returns without waiting for an interrupt.
func TestPageWithoutATerminal(t *testing.T) {
	null, err := os.OpenFile(os.DevNull, os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer null.Close()
	if s := NewScreen(null); s.terminal {
		t.Error(os.DevNull + " is taken for a terminal")
	}
	out := &interrupter{}
	d := &Demo{Screen: NewScreen(out), Cluster: &Cluster{}}
	if err := d.ShowPage(t.Context()); err != nil || !strings.Contains(out.String(), "kubectl-wamp ui demo -n "+Namespace) {
		t.Errorf("ShowPage() returned %v and printed %s, want nil and the command for the web UI", err, out)
	}
}
