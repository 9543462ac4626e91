package demo

import (
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// deploy runs Deploy with scripts in place of all programs, and returns their command lines.
func deploy(t *testing.T, current, architectures, program string, extra ...string) (string, error) {
	t.Helper()
	return deployWith(t, nil, current, architectures, program, extra...)
}

// deployWith is like deploy, but replaced overrides the fake scripts of some programs.
func deployWith(t *testing.T, replaced map[string]string, current, architectures, program string, extra ...string) (string, error) {
	t.Helper()
	dir := t.TempDir()
	log := filepath.Join(dir, "log")
	scripts := map[string]string{
		"kubectl": `case $1 in config) echo ` + current + `;; get) echo ` + architectures + `;; esac`,
		"go":      `for i in operator router; do echo ` + program + ` >` + dir + `/wamp-$i.tar; done`,
		"kind":    "", "k3d": "", "minikube": "", "helm": "",
	}
	maps.Copy(scripts, replaced)
	for name, script := range scripts {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\necho "+name+` "$@" >>`+log+"\n"+script+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", dir)
	d := &Demo{Screen: NewScreen(io.Discard), Cluster: &Cluster{Kubeconfig: "somewhere", Repo: "../.."}, Images: &Images{Dir: dir, Extra: extra}}
	failed := d.Deploy(t.Context(), "operators", "--set", "replicas=2")
	commands, err := os.ReadFile(log)
	if err != nil {
		t.Fatal(err)
	}
	return string(commands), failed
}

// The chart gets the tag that was built and loaded. The tag changes with the programs, or Kubernetes
// would keep the old ones.
func TestDeployToKind(t *testing.T) {
	want := regexp.MustCompile(`go run .* -version v(\S+) -tag (\S+) -arch arm64 .*\n(?:kubectl .*\n)*kind load image-archive --name lab \S+operator.tar \S+router.tar\n` +
		`helm upgrade --install .* --namespace operators .* --wait .* image.tag=(\S+) .* router.image.tag=(\S+) .*--set replicas=2\n$`)
	var tags []string
	for _, program := range []string{"one", "one", "two"} {
		commands, err := deploy(t, "kind-lab", "arm64 arm64", program)
		m := want.FindStringSubmatch(commands)
		if err != nil || m == nil || m[1] != m[2] || m[1] != m[3] || m[1] != m[4] {
			t.Fatalf("Deploy returned %v, want success with one tag for the build and the chart. It ran:\n%s", err, commands)
		}
		tags = append(tags, m[1])
	}
	if tags[0] != tags[1] || tags[1] == tags[2] {
		t.Errorf("tags = %v, want the same tag for the two identical builds and another for the third", tags)
	}
}

func TestDeployToK3dAndMinikube(t *testing.T) {
	for current, loads := range map[string]string{
		"k3d-my-lab": "k3d image import --cluster my-lab",
		"minikube":   "minikube image load --profile minikube",
	} {
		commands, err := deploy(t, current, "amd64", "one")
		want := regexp.MustCompile(`\n` + loads + ` \S+operator.tar \S+router.tar\nhelm upgrade`)
		if err != nil || !want.MatchString(commands) {
			t.Errorf("%s: Deploy returned %v, want success with the images loaded before helm runs. It ran:\n%s", current, err, commands)
		}
	}
}

// minikube names a context after its profile, so Deploy must recognize minikube by the context's extension.
func TestDeployToNamedMinikubeProfile(t *testing.T) {
	for _, profile := range []string{"multinode-demo", "kind-of-lab"} {
		kubectl := `case "$1 $2" in "config view") echo ` + profile + ` minikube.sigs.k8s.io;; config*) echo renamed;; get*) echo amd64;; esac`
		commands, err := deployWith(t, map[string]string{"kubectl": kubectl}, "", "", "one")
		if want := "\nminikube image load --profile " + profile + " "; err != nil || !strings.Contains(commands, want) {
			t.Errorf("Deploy returned %v, want success and the command %q. It ran:\n%s", err, want, commands)
		}
	}
}

// k3d and minikube exit with 0 when they cannot load an image, so the first sign of that is Helm's timeout.
func TestDeployNamesAnImageThatDidNotArrive(t *testing.T) {
	const hint = "may not have reached the nodes, although k3d reported success"
	for status, wantHint := range map[string]bool{"ImagePullBackOff": true, "ErrImagePull": true, "CrashLoopBackOff": false} {
		_, err := deployWith(t, map[string]string{
			"kubectl": `case "$1 $2" in config*) echo k3d-lab;; "get pods") echo operator 0/1 ` + status + `;; get*) echo amd64;; esac`,
			"helm":    "echo context deadline exceeded; exit 1",
		}, "", "", "one")
		if err == nil || strings.Contains(err.Error(), hint) != wantHint {
			t.Errorf("with a pod in %s, Deploy returned %v; want an error, with the hint: %t", status, err, wantHint)
		}
	}
}

func TestDeployFailsBeforeItBuilds(t *testing.T) {
	for _, c := range []struct{ current, architectures, want string }{
		{"production", "amd64", "make deploy IMAGE_REGISTRY="},
		{"kind-lab", "arm64 amd64", "[amd64 arm64]"},
	} {
		commands, err := deploy(t, c.current, c.architectures, "one")
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(commands, "go run") || strings.Contains(commands, "helm") {
			t.Errorf("Deploy returned %v, want an error with %q before any build or installation. It ran:\n%s", err, c.want, commands)
		}
	}
}

func TestDeployWarnsOfDeletedValues(t *testing.T) {
	for flags, want := range map[string]bool{
		"--set a=b --force":                false,
		"-f own.yaml":                      true,
		"--values=own.yaml":                true,
		"--reset-values --values own.yaml": false,
	} {
		if got := keepsDeletedValues(strings.Fields(flags)); got != want {
			t.Errorf("keepsDeletedValues(%s) = %t, want %t", flags, got, want)
		}
	}
}

// Deploy builds and loads extra images under the names that the manifest of the README's callees uses.
func TestDeployProvidesExtraImages(t *testing.T) {
	const extra = "wamp=./cmd/wamp"
	commands, err := deploy(t, "kind-lab", "arm64", "one", extra)
	want := regexp.MustCompile(`-tag dev -arch arm64 ` + extra + `\n(?:.*\n)*kind load .*router.tar \S+/wamp.tar\nhelm upgrade`)
	if err != nil || !want.MatchString(commands) {
		t.Errorf("Deploy returned %v, want success with the extra image built and loaded. It ran:\n%s", err, commands)
	}
	images := Images{Extra: []string{extra}, deployed: true, tag: "1.2.3"}
	manifest, err := os.ReadFile("../../examples/standby/callees.yaml")
	if err != nil || !strings.Contains(string(manifest), "image: "+images.ref("wamp")+"\n") {
		t.Errorf("callees.yaml does not use %s: %v", images.ref("wamp"), err)
	}
}
