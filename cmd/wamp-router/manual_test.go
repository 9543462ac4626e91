package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	yamlBlock = regexp.MustCompile("(?s)```yaml\n(.*?)```")
	// quotedManifest matches a block that quotes a YAML file, or a part of it. Its group is the file.
	quotedManifest = regexp.MustCompile("(?s)<!-- from (\\S+\\.yaml) -->\n```yaml\n.*?```")
	// otherRealm matches the realm of an authenticator or authorizer, which an example in the manual names but does not declare.
	otherRealm = regexp.MustCompile(`procedure: \S+, realm: ([\w.]+)`)
	// loginEntry finds an entry of tokens or principals that is shown without its realm.
	loginEntry = regexp.MustCompile(`(?m)^    - (issuer|authid): .*\n(?:      .*\n)+`)
)

// realmAround is a format for a WampRealm document. Its arguments are the realm's name and a spec field that admits clients.
const realmAround = `---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: around}
spec:
  clusterRef: {name: demo}
  realm: %s
  roles: [{name: visitor}, {name: customer}, {name: backend, permissions: [{uri: com., match: prefix, allow: [register]}]}]
  %s
`

// realmsOf returns the documents for each realm, issuer and principal that a page shows.
func realmsOf(page string) (all []string) {
	for _, block := range yamlBlock.FindAllStringSubmatch(page, -1) {
		documents := block[1]
		if !strings.Contains(documents, "\nkind: WampRealm") {
			continue
		}
		other := otherRealm.FindStringSubmatch(documents)
		if other != nil && !strings.Contains(documents, "\n  realm: "+other[1]+"\n") {
			documents += fmt.Sprintf(realmAround, other[1], "principals: [{authid: a, role: backend, certificate: {names: [a]}}]")
		}
		all = append(all, documents)
	}
	for _, entry := range loginEntry.FindAllStringSubmatch(yamlBlock.ReplaceAllString(page, ""), -1) {
		field := map[string]string{"issuer": "tokens", "authid": "principals"}[entry[1]]
		all = append(all, fmt.Sprintf(realmAround, "shop", field+":\n"+entry[0]))
	}
	return all
}

// withWholeManifests replaces each excerpt of a YAML file in a page by the whole file.
func withWholeManifests(t *testing.T, page string) string {
	t.Helper()
	return quotedManifest.ReplaceAllStringFunc(page, func(block string) string {
		manifest, err := os.ReadFile(filepath.Join("../..", quotedManifest.FindStringSubmatch(block)[1]))
		if err != nil {
			t.Fatal(err)
		}
		return "```yaml\n" + string(manifest) + "```"
	})
}

// The realms in the manual pass the strict check that production.md recommends for CI.
func TestStrictCheckPassesTheRealmsOfTheManual(t *testing.T) {
	pages, err := filepath.Glob("../../docs/*.md")
	if err != nil {
		t.Fatal(err)
	}
	var all strings.Builder
	for _, page := range append(pages, "../../README.md", "../../examples/guides/identity-providers/README.md") {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, documents := range realmsOf(withWholeManifests(t, string(text))) {
			var out strings.Builder
			if err := run(t.Context(), &out, "check", "--strict", "--external-secrets", "-f", file(t, "realm.yaml", documents)); err != nil {
				t.Errorf("%s: check --strict failed: %v\n%s", page, err, &out)
			}
			all.WriteString(out.String())
		}
	}
	for _, note := range []string{"note: tokens of https://", "ServiceAccount until the operator has fetched"} {
		if !strings.Contains(all.String(), note) {
			t.Errorf("no realm of the manual has led to %q", note)
		}
	}
}

func TestKeysThatNoOperatorFetchesRemainAWarning(t *testing.T) {
	realm := file(t, "realm.yaml", `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: shop}
spec: {clusterRef: {name: any}, realm: shop, tokens: [{issuer: "https://login.example", audience: shop, roleClaim: role}]}
`)
	configuration := file(t, "router.yaml", "{apiVersion: wamp-operator.io/v1alpha1, kind: RouterConfiguration, documents: ['"+realm+"']}")
	for _, args := range [][]string{{"check", "-f", realm}, {"check", "--external-secrets", "--config", configuration}} {
		var out strings.Builder
		if err := run(t.Context(), &out, args...); err != nil || !strings.Contains(out.String(), "warning: tokens of") {
			t.Errorf("%v returned %v, want success and a warning about tokens:\n%s", args, err, &out)
		}
	}
}
