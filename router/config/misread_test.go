package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestMisreadDocumentsAndHosts(t *testing.T) {
	const everywhere = "router.yaml:2: cluster.gossip: with a name as its host, gossip listens on all addresses"
	for rest, want := range map[string]string{
		"---\n# nothing\n---\n":                                    "",
		"---\nlimits: {connections: 10}":                           "router.yaml:3: only the first YAML document",
		"---\n---\nkind: WampRealm":                                "router.yaml:4: only the first YAML document",
		"---\nlimits: {connections: [":                             "only the first YAML document",
		`cluster: {gossip: ":7946"}`:                               "",
		`cluster: {gossip: "10.0.0.1:7946"}`:                       "",
		`cluster: {gossip: "[::1]:7946"}`:                          "",
		`cluster: {gossip: "localhost:7946"}`:                      "",
		`cluster: {gossip: "private.example:7946"}`:                everywhere,
		`cluster: {gossip: "localhost:7946", advertise: 10.0.0.1}`: everywhere,
	} {
		path := filepath.Join(t.TempDir(), "router.yaml")
		if err := os.WriteFile(path, []byte("kind: RouterConfiguration\n"+rest), 0o600); err != nil {
			t.Fatal(err)
		}
		found := Misread(path)
		if want == "" && len(found) == 0 {
			continue
		}
		if want == "" || len(found) != 1 || !strings.Contains(found[0].Error(), want) {
			t.Errorf("%q: got %v, want %q", rest, found, want)
		}
	}
}
