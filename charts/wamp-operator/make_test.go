package chart

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// runMake runs a target of the Makefile on the API server of the test.
func (r *release) runMake(target string, variables ...string) {
	r.t.Helper()
	kubectl := filepath.Join(os.Getenv("KUBEBUILDER_ASSETS"), "kubectl")
	args := append([]string{"-C", "../..", "--assume-old=kube-tool", target, `KUBECTL="` + kubectl + `"`}, variables...)
	command := exec.CommandContext(r.t.Context(), "make", args...)
	command.Env = append(os.Environ(), "KUBECONFIG="+r.kubeconfig, "MAKEFLAGS=")
	out, err := command.CombinedOutput()
	if err != nil {
		r.t.Fatalf("make %s: %v\n%s", target, err, out)
	}
}

// The release from make deploy adopts the CRDs from make install, and a later make install leaves them owned by that release.
func TestMakeInstallUndeployAndUninstall(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	r := installer(t)
	chart := lightChart(t)
	folder := filepath.Join(chart, "files", "crds")
	lightCRDs := "CRD_DIR=" + folder
	kustomization, err := os.ReadFile("../../config/crd/kustomization.yaml")
	if err != nil {
		t.Fatal(err)
	}
	// The file has no .yaml extension, because the chart would treat it as a CRD.
	err = os.WriteFile(filepath.Join(folder, "Kustomization"), kustomization, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	left := func(args ...string) int {
		t.Helper()
		out, err := r.kubectl(t.Context(), nil, append([]string{"get", "--ignore-not-found", "-n", releaseNamespace, "-o", "name"}, args...)...)
		if err != nil {
			t.Fatalf("kubectl get failed: %s", out)
		}
		return len(strings.Fields(out))
	}
	definitions := append([]string{"crd"}, crds...)

	r.runMake("install", lightCRDs, "NAMESPACE="+releaseNamespace)
	r.mustHelm("install", "wamp-operator", chart, "--no-hooks")
	r.runMake("install", lightCRDs, "NAMESPACE=elsewhere")
	owners, err := r.kubectl(t.Context(), nil, append([]string{"get", "-o", `jsonpath={..meta\.helm\.sh/release-namespace}`}, definitions...)...)
	if err != nil || strings.Count(owners, releaseNamespace) != len(crds) {
		t.Errorf("after another make install, the CRDs belong to releases in %q (error: %v), want %s for all", owners, err, releaseNamespace)
	}

	r.runMake("undeploy", "NAMESPACE="+releaseNamespace)
	if left("deployment", "wamp-operator") != 0 || left(definitions...) != len(crds) {
		t.Error("make undeploy has to remove the operator, and to keep the CRDs")
	}
	r.runMake("uninstall", lightCRDs)
	if left(definitions...) != 0 {
		t.Error("make uninstall has left CRDs")
	}
}
