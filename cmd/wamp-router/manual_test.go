package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var yamlBlock = regexp.MustCompile("(?s)```yaml\n(.*?)```")

// The check that production.md prescribes for CI passes each block of the manual that declares a realm.
func TestStrictCheckPassesTheRealmsOfTheManual(t *testing.T) {
	pages, err := filepath.Glob("../../docs/*.md")
	if err != nil {
		t.Fatal(err)
	}
	var all strings.Builder
	for _, page := range append(pages, "../../README.md") {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, block := range yamlBlock.FindAllStringSubmatch(string(text), -1) {
			if !strings.Contains(block[1], "kind: WampRealm") {
				continue
			}
			var out strings.Builder
			if err := run(t.Context(), &out, "check", "--strict", "--external-secrets", "-f", file(t, "realm.yaml", block[1])); err != nil {
				t.Errorf("%s: %v\n%s", page, err, &out)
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
			t.Errorf("%v: %v\n%s", args, err, &out)
		}
	}
}
