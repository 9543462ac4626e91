package chart

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/controllers/installation"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// clusterValues has a value for each key below cluster, as arguments of --set-json.
var clusterValues = []string{
	`cluster.enabled=true`,
	`cluster.name="demo"`,
	`cluster.spec={"replicas":5}`,
	`cluster.realms={"shop":{}}`,
	`cluster.procedures={"add":{"realm":"shop","uri":"com.add"}}`,
	`cluster.services={"billing":{"realm":"shop"}}`,
}

// upgradeCluster installs or upgrades the release wamp-operator with values, and without CRDs and hooks.
func (r *release) upgradeCluster(chart string, values []string, flags ...string) (string, error) {
	r.t.Helper()
	args := []string{"upgrade", "--install", "wamp-operator", chart, "--no-hooks", "--set", "crds.install=false"}
	for _, value := range values {
		args = append(args, "--set-json", value)
	}
	return r.output(append(args, flags...)...)
}

// manifests returns the manifests that the release's Job applies, or "" if the release has none.
func (r *release) manifests() string {
	r.t.Helper()
	if owner := r.owner(); owner != nil {
		return owner.Data[installation.ManifestsKey]
	}
	return ""
}

// Helm forgets the earlier values if an upgrade passes any. The chart refuses to delete a resource for that reason, and its
// error names the value that orders the deletion.
func TestUpgradeDeletesNothingByOmission(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	r := installer(t)
	_, err := r.upgradeCluster(".", clusterValues)
	must.Succeed(t, err)
	defer r.mustHelm("uninstall", "wamp-operator", "--no-hooks")
	installed := r.manifests()
	for i, test := range []struct{ refusal, order, gone string }{
		{"delete the WampCluster demo with its realms, because cluster.enabled is unset", `cluster.enabled=false`, "WampCluster"},
		{"delete the WampCluster demo, because cluster.name is unset", `cluster.name="wamp"`, "demo"},
		{"clear the spec of the WampCluster demo, because cluster.spec is unset", `cluster.spec={}`, "replicas"},
		{"delete the WampRealm shop, because cluster.realms is unset", `cluster.realms={}`, "WampRealm"},
		{"delete the WampProcedure add, because cluster.procedures is unset", `cluster.procedures={}`, "WampProcedure"},
		{"delete the WampService billing, because cluster.services is unset", `cluster.services={}`, "WampService"},
	} {
		others := slices.Delete(slices.Clone(clusterValues), i, i+1)
		out, err := r.upgradeCluster(".", others)
		if err == nil || !strings.Contains(out, test.refusal) || !strings.Contains(out, "--reset-then-reuse-values") || r.manifests() != installed {
			t.Fatalf("an upgrade without %s returned %v, want the refusal to %s, and unchanged manifests", clusterValues[i], err, test.refusal)
		}
		_, err = r.upgradeCluster(".", append(others, test.order))
		if err != nil || strings.Contains(r.manifests(), test.gone) {
			t.Fatalf("an upgrade with %s returned %v, want manifests without %s:\n%s", test.order, err, test.gone, r.manifests())
		}
		r.mustHelm("rollback", "wamp-operator", "--no-hooks")
		if r.manifests() != installed {
			t.Fatalf("the rollback from %s has left the manifests\n%s", test.order, r.manifests())
		}
	}
}

// An upgrade gives the operator all namespaces only if it states the empty list.
func TestUpgradeWidensNoScopeByOmission(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	r := installer(t)
	_, err := r.upgradeCluster(".", []string{`watchNamespaces=["` + releaseNamespace + `"]`})
	must.Succeed(t, err)
	defer r.mustHelm("uninstall", "wamp-operator", "--no-hooks")
	debug := []string{`logLevel="debug"`}
	for _, step := range []struct {
		values, flags       []string
		refused, restricted bool
	}{
		{debug, nil, true, true},
		{debug, []string{"--reset-then-reuse-values"}, false, true},
		{debug, []string{"--reuse-values"}, false, true},
		{[]string{`watchNamespaces=[]`}, nil, false, false},
		{debug, nil, false, false},
	} {
		out, err := r.upgradeCluster(".", step.values, step.flags...)
		if (err != nil) != step.refused || strings.Contains(out, "in place of "+releaseNamespace+", because watchNamespaces is unset") != step.refused {
			t.Fatalf("%+v: the upgrade returned %v:\n%s", step, err, out)
		}
		manifest, err := r.output("get", "manifest", "wamp-operator")
		if err != nil || strings.Contains(manifest, "--watch-namespaces=") != step.restricted {
			t.Fatalf("%+v: the release has the wrong scope (error: %v)", step, err)
		}
	}
}

// chartWithClusterDefaults returns a copy of the chart with the defaults that release 0.15.0 has below cluster. Helm stores
// them with a release, and --reuse-values brings them back.
func chartWithClusterDefaults(t *testing.T) string {
	t.Helper()
	chart := t.TempDir()
	must.Succeed(t, os.CopyFS(chart, os.DirFS(".")))
	values, err := os.ReadFile("values.yaml")
	must.Succeed(t, err)
	others, _, _ := strings.Cut(string(values), "\ncluster:\n")
	defaults := "\ncluster: {enabled: false, name: wamp, spec: {}, realms: {}, procedures: {}, services: {}}\n"
	must.Succeed(t, os.WriteFile(filepath.Join(chart, "values.yaml"), []byte(others+defaults), 0o600))
	return chart
}

// An upgrade that keeps the values is accepted, also if the release relies on the defaults of cluster.
func TestUpgradeWithKeptValuesKeepsTheCluster(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	r := installer(t)
	values := []string{`cluster.enabled=true`, `cluster.realms={"shop":{}}`}
	_, err := r.upgradeCluster(chartWithClusterDefaults(t), values)
	must.Succeed(t, err)
	defer r.mustHelm("uninstall", "wamp-operator", "--no-hooks")
	installed := r.manifests()
	if _, err := r.upgradeCluster(".", []string{`logLevel="debug"`}); err == nil {
		t.Error("an upgrade with only logLevel succeeded, want an error")
	}
	// The first upgrade reuses the earlier defaults, and the last one the present ones.
	for _, flag := range []string{"--reuse-values", "--reset-then-reuse-values", "--reuse-values"} {
		_, err := r.upgradeCluster(".", []string{`logLevel="debug"`}, flag)
		if err != nil || r.manifests() != installed {
			t.Errorf("an upgrade with %s returned %v, want unchanged manifests:\n%s", flag, err, r.manifests())
		}
	}
	_, err = r.upgradeCluster(".", values, "--reset-values")
	must.Succeed(t, err)
	r.mustHelm("upgrade", "wamp-operator", ".", "--no-hooks")
	if r.manifests() != installed || !strings.Contains(installed, "name: wamp\n") {
		t.Errorf("the manifests are\n%s\nwant those of the WampCluster wamp:\n%s", r.manifests(), installed)
	}
}
