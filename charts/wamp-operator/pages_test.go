package chart

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

var (
	yamlBlock = regexp.MustCompile("(?s)\n```yaml\n(.*?)\n```")
	// helmCommand matches a helm command in a page of the manual, including its continuation lines.
	helmCommand = regexp.MustCompile(`(?m)^    (helm (?:install|upgrade) (?:.*\\\n)*.*)$`)
	// upgradeFlags removes the flags of helm upgrade that helm template lacks.
	upgradeFlags = strings.NewReplacer(" --install", "", " --reset-then-reuse-values", "", " --reset-values --values values.yaml", "")
	// unknownToServer matches manifests that the test's API server does not know: kinds that exist only in files, and kinds of other
	// projects. make e2e-keda applies those of KEDA, and make test-manifests those of Gateway API.
	unknownToServer = regexp.MustCompile(`(?m)^kind: (RouterConfiguration|RouterPeers|Gateway|BackendTLSPolicy|Kustomization)$|^# kustomization\.yaml|^apiVersion: keda\.sh|^- seriesQuery`)
)

// An API server accepts the manifests in the manual, and helm accepts the manual's helm commands.
func TestPagesWorkAsPrinted(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	if _, err := helm(t, "version"); err != nil {
		t.Fatal(err)
	}
	s := serve(t)
	if out, err := s.kubectl(t.Context(), nil, "apply", "--server-side", "-k", "../../config/crd"); err != nil {
		t.Fatalf("installing the CRDs failed: %s", out)
	}
	defer func() {
		if out, err := s.kubectl(t.Context(), nil, append([]string{"delete", "crd"}, crds...)...); err != nil {
			t.Errorf("deleting the CRDs failed: %s", out)
		}
	}()
	if out, err := s.kubectl(t.Context(), nil, append([]string{"wait", "crd", "--for=condition=Established", "--timeout=60s"}, crds...)...); err != nil {
		t.Fatalf("waiting for the CRDs failed: %s", out)
	}
	r := &release{s, t}
	r.namespace(t, "platform") // the namespace of the shared WampCluster in security.md
	manifests, commands := 0, 0
	pages := []string{
		"install", "network", "security", "scaling", "production", "failover", "upgrade", "limits", "monitoring", "browser",
	}
	for _, name := range pages {
		content, err := os.ReadFile("../../docs/" + name + ".md")
		if err != nil {
			t.Fatal(err)
		}
		for _, block := range yamlBlock.FindAllStringSubmatch(string(content), -1) {
			if unknownToServer.MatchString(block[1]) || !strings.Contains(block[1], "apiVersion:") {
				continue
			}
			manifests++
			if out, err := s.kubectl(t.Context(), []byte(block[1]), "apply", "--dry-run=server", "--validate=strict", "-f", "-"); err != nil {
				t.Errorf("%s.md: the API server rejects a manifest: %s\n%s", name, out, block[1])
			}
		}
		for _, command := range helmCommand.FindAllStringSubmatch(string(content), -1) {
			commands++
			// helm template has the flags of helm install, and needs neither a release nor an API server.
			run := exec.CommandContext(t.Context(), "sh", "-c", `helm() { shift; "$HELM" template "$@"; }; `+upgradeFlags.Replace(command[1]))
			run.Dir = "../.."
			if out, err := run.CombinedOutput(); err != nil {
				t.Errorf("%s.md: the command %s failed:\n%s", name, command[1], out)
			}
		}
	}
	if manifests < 8 || commands < 6 {
		t.Errorf("found %d manifests and %d commands, want at least 8 and 6; has their form changed?", manifests, commands)
	}
}
