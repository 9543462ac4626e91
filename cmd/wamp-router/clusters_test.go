package main

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

// expectSections fails the test unless each pattern matches within one WampCluster's section of check's output.
func expectSections(t *testing.T, output string, patterns ...string) {
	t.Helper()
	sections := strings.Split(output, "\n\n")
	if len(sections) != len(patterns) {
		t.Fatalf("the output has %d sections, want %d:\n%s", len(sections), len(patterns), output)
	}
	for i, pattern := range patterns {
		if !regexp.MustCompile("^" + pattern + "$").MatchString(sections[i]) {
			t.Errorf("section %d does not match\n%s\nIt is:\n%s", i, pattern, sections[i])
		}
	}
}

func TestCheckReadsResourcesOfAnAPIServer(t *testing.T) {
	stored := string(must.Value(os.ReadFile("testdata/stored.yaml")))
	setStdin(t, stored)
	output, _ := checkOutput(t, "--external-secrets", "-f", "-")
	expectSections(t, output, `WampCluster shop/example:
note: Secret shop/example-tickets must come from elsewhere
note: standard input:\d+: staging/pay is not served: .* spec.procedureNamespaces of WampRealm shop/example
failed: see the errors at the end`, `WampCluster staging/example:
warning: standard input:\d+: status.conditions: WampRealm staging/twin is not served: The older WampRealm staging/example .*
note: standard input:\d+: spec.minReplicas: scaled to two routers, .*
good: 1 realm, 0 procedures`, `WampCluster staging/gone:
warning: standard input:\d+: spec.clusterRef: there is no WampCluster staging/gone among the documents
good: 1 realm, 0 procedures`, `error: WampCluster shop/example: 1 reference to another namespace would be refused`)

	granted := strings.Replace(stored, "\n    principals:\n", "\n    procedureNamespaces: [staging]\n    principals:\n", 1)
	if output, failed := checkOutput(t, "--external-secrets", "-f", file(t, "granted.yaml", granted)); failed {
		t.Errorf("check fails after the step:\n%s", output)
	}
}

func TestCheckReportsOnEachCluster(t *testing.T) {
	realmOf := func(metadata, cluster string) string {
		return manifest("WampRealm", metadata, "clusterRef: {name: "+cluster+"}, realm: shop, anonymous: {role: guest}, roles: [{name: guest}]")
	}
	documents := manifest("WampCluster", "name: a", "") + realmOf("name: one", "a") + realmOf("name: two", "a") +
		manifest("WampCluster", "name: b, namespace: shop", "replicas: 2, partitionPolicy: Available") + "status: {partitionPolicy: Majority}\n" +
		realmOf("name: three", "b") + realmOf("name: four, namespace: other", "b")
	output, _ := checkOutput(t, "-f", file(t, "all.yaml", documents))
	expectSections(t, output, `WampCluster a:
failed: see the errors at the end`, `WampCluster shop/b:
warning: \S+all.yaml:20: spec.replicas: two routers have no partitionPolicy and keep Majority.*
good: 1 realm, 0 procedures`, `WampCluster other/b:
warning: \S+all.yaml:31: spec.clusterRef: there is no WampCluster other/b among the documents
good: 1 realm, 0 procedures`, `error: WampCluster a: \S+all.yaml:12: realm shop is already declared at \S+all.yaml:7: keep one of the two`)
}

func TestCheckOfARouterAllowsOneCluster(t *testing.T) {
	documents := file(t, "wamp.yaml", manifest("WampCluster", "name: a", "")+manifest("WampCluster", "name: b", ""))
	configuration := file(t, "router.yaml", "{apiVersion: wamp-operator.io/v1alpha1, kind: RouterConfiguration}")
	output, failed := checkOutput(t, "--config", configuration, "-f", documents)
	if want := "the one WampCluster that a router belongs to"; !failed || !strings.Contains(output, want) {
		t.Errorf("check has failed = %t, want an error with %q:\n%s", failed, want, output)
	}
}

func TestCheckOfResourcesWithoutClusterRef(t *testing.T) {
	const (
		note = `note: \S+:5: spec.clusterRef: only Kubernetes requires this field.*\n`
		good = "good: 1 realm, 1 procedure, 1 service\n"
	)
	resources := manifest("WampRealm", "name: shop", "realm: shop, anonymous: {role: guest}, roles: [{name: guest}]") +
		manifest("WampProcedure", "name: pay", "realm: shop, uri: com.pay, invoke: first") +
		manifest("WampService", "name: stock", "realm: shop, procedures: [{uri: com.stock}]")
	cluster := manifest("WampCluster", "name: a, namespace: shop", "")
	for name, c := range map[string]struct{ documents, want string }{
		"no WampCluster":           {resources, note + good},
		"one WampCluster":          {resources + cluster, note + good},
		"a resource that has one":  {strings.Replace(resources, "uri: com.pay", "uri: com.pay, clusterRef: {name: b}", 1), note + good},
		"a reference that differs": {strings.Replace(resources, "uri: com.pay", "uri: com.pay, clusterRef: {name: b}", 1) + cluster, `warning: \S+:10: .*did you mean a\?\n` + note + "error: 1 warning.*"},
		"two WampClusters": {
			resources + cluster + manifest("WampCluster", "name: b", ""),
			`error: (\S+:(5|10|15): spec.clusterRef: this field is required, because the documents have several WampClusters\n?){3}`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			output, _ := checkOutput(t, "--strict", "-f", file(t, "wamp.yaml", c.documents))
			expectSections(t, output, c.want)
		})
	}
}
