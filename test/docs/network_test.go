package docs

import (
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// documentation lists the networks that RFC 5737 and RFC 3849 reserve for examples.
var documentation = []netip.Prefix{
	netip.MustParsePrefix("192.0.2.0/24"), netip.MustParsePrefix("198.51.100.0/24"),
	netip.MustParsePrefix("203.0.113.0/24"), netip.MustParsePrefix("2001:db8::/32"),
}

// sources matches an example network for trustedSources or trustedProxies in YAML, in a field's description or in a message.
var sources = regexp.MustCompile(`(?s)trusted(?:Sources|Proxies)\b.{0,200}?\b((?:[0-9]{1,3}\.){3}[0-9]{1,3}/[0-9]+)`)

// Examples of trustedSources use only networks reserved for documentation, so a copied example trusts no pod and no node.
func TestExamplesOfTrustedSourcesTrustNobody(t *testing.T) {
	found := 0
	for _, root := range []string{".", "../README.md", "../charts", "../config"} {
		err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() || !strings.HasSuffix(path, ".md") && !strings.HasSuffix(path, ".yaml") {
				return err
			}
			text, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			for _, example := range sources.FindAllSubmatch(text, -1) {
				found++
				network, err := netip.ParsePrefix(string(example[1]))
				if err != nil || !reserved(network) {
					t.Errorf("%s: an example trusts %s, which is not reserved for documentation", path, example[1])
				}
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if found < 4 {
		t.Errorf("found %d examples of trusted networks, want at least 4", found)
	}
}

func reserved(network netip.Prefix) bool {
	for _, d := range documentation {
		if d.Contains(network.Addr()) && network.Bits() >= d.Bits() {
			return true
		}
	}
	return false
}
