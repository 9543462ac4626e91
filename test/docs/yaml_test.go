package docs

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/config"
)

// The resources that the pages show in YAML are valid as printed, because readers copy them.
func TestPagesShowWhatIsTaken(t *testing.T) {
	pages, err := filepath.Glob("*.md")
	if err != nil {
		t.Fatal(err)
	}
	shown := 0
	for _, page := range append(pages, "../README.md") {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for i, block := range yamlBlock.FindAllStringSubmatch(string(text), -1) {
			if !strings.Contains(block[1], "wamp-operator.io/v1alpha1") {
				continue
			}
			shown++
			for document := range bytes.SplitSeq([]byte(block[1]), []byte("\n---\n")) {
				checkDocument(t, page, i+1, document)
			}
		}
	}
	if shown < 5 {
		t.Errorf("%d blocks of resources are shown; has their form changed?", shown)
	}
}

func checkDocument(t *testing.T, page string, block int, document []byte) {
	t.Helper()
	var kind struct {
		Kind string `json:"kind"`
	}
	err := yaml.Unmarshal(document, &kind)
	switch {
	case err != nil:
	case kind.Kind == v1alpha1.KindWampCluster:
		err = yaml.UnmarshalStrict(document, &v1alpha1.WampCluster{})
	case kind.Kind == v1alpha1.KindWampProcedure:
		// The procedure's realm is declared elsewhere, so only check that the document parses.
		err = yaml.UnmarshalStrict(document, &v1alpha1.WampProcedure{})
	case kind.Kind == v1alpha1.KindWampService:
		err = yaml.UnmarshalStrict(document, &v1alpha1.WampService{})
	case kind.Kind == v1alpha1.KindRouterConfiguration:
		file := filepath.Join(t.TempDir(), "router.yaml")
		if err = os.WriteFile(file, document, 0o600); err == nil {
			_, err = config.LoadRouter(file)
		}
	case kind.Kind == v1alpha1.KindWampRealm || kind.Kind == "Secret":
		_, err = config.ParseDocuments(page, document)
	}
	if err != nil {
		t.Errorf("%s: YAML block %d is invalid: %v\n%s", page, block, err, document)
	}
}
