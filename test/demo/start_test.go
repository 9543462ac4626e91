package demo

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// The preview shows an exact rotation and a takeover, and prints both.
func TestPreview(t *testing.T) {
	var out strings.Builder
	d := &Demo{Screen: NewScreen(&out), Cluster: &Cluster{Repo: "../.."}}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := d.Preview(ctx); err != nil {
		t.Fatalf("Preview() failed: %v\n%s", err, out.String())
	}
	for _, want := range []string{"one rotation for the whole cluster: alice, bob, carol", "bob took over from alice", "billing-0 finished its call", "billing-0 answered that call"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%q was not printed:\n%s", want, out.String())
		}
	}
}

func TestElsewhere(t *testing.T) {
	for want, missing := range map[string]error{"kind create cluster": nil, "make demo KUBECONFIG=": exec.ErrNotFound} {
		if got := otherClusterCommand(func(string) (string, error) { return "", missing }); !strings.HasPrefix(got, want) {
			t.Errorf("suggested command = %q, want the prefix %q", got, want)
		}
	}
}

// On a machine that cannot run Kubernetes, Prepare returns ErrNoKubernetes, for root and for any other user.
func TestUnfitHost(t *testing.T) {
	tool := filepath.Join(t.TempDir(), "kube")
	if err := os.WriteFile(tool, []byte("#!/bin/sh\nexit 3\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	d := &Demo{Screen: NewScreen(io.Discard), Cluster: &Cluster{Tool: tool}}
	if err := d.Prepare(t.Context()); !errors.Is(err, ErrNoKubernetes) {
		t.Errorf("Prepare() = %v, want %v", err, ErrNoKubernetes)
	}
}

// The images are loaded into a kind cluster without a registry.
func TestLoadKind(t *testing.T) {
	dir := t.TempDir()
	said := filepath.Join(dir, "said")
	for name, script := range map[string]string{
		"kubectl": "#!/bin/sh\necho kind-lab\n",
		"kind":    "#!/bin/sh\necho \"$@\" > " + said + "\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(script), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	var out strings.Builder
	d := &Demo{Screen: NewScreen(&out), Cluster: &Cluster{Kubeconfig: "somewhere", Repo: dir, bin: dir}, Images: &Images{Dir: "/images"}}
	if err := d.provide(t.Context()); err != nil {
		t.Fatal(err)
	}
	got, err := os.ReadFile(said)
	if err != nil {
		t.Fatal(err)
	}
	if want := "load image-archive --name lab /images/wamp-operator.tar /images/wamp-router.tar /images/wamp-demo.tar\n"; string(got) != want {
		t.Errorf("kind was given %q, want %q", got, want)
	}
}
