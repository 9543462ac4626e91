package e2e

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/test/chaos/load"
	"github.com/wamp-operator/wamp-operator/test/demo"
	"github.com/wamp-operator/wamp-operator/test/released/previous"
)

const upgradeManifest = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: demo}
spec: {replicas: 3}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: billing}
spec: {clusterRef: {name: demo}, realm: ` + load.Realm + `, procedures: [{uri: ` + billingPrefix + `, match: prefix}]}
---
# The routers of either version must load the values that opt out of the defaults.
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: opted-out}
spec: {clusterRef: {name: demo}, realm: ` + load.Realm + `, uri: ` + load.Realm + `.probe, invoke: first, hold: 0s, failover: {exclusive: false}}
---
`

// upgraded is the WampCluster of the upgrade steps, which the previous release's operator creates.
type upgraded struct {
	*testCluster
	// previousOperator and previousRouter are the images of the previous version.
	previousOperator, previousRouter string
	// resources records the custom resources and Secrets before the first upgrade.
	resources string
	// fromValues records the objects that the Helm values configure, before the first upgrade.
	fromValues string
}

// upgrades runs the steps from the previous version to this one and back. Both charts use their own image tags, as they do for a user.
func upgrades(t *testing.T, h *harness) {
	u := &upgraded{testCluster: &testCluster{harness: h, namespace: "wamp-upgrade", cluster: "demo"}}
	h.localStepAt(t, testrun.Gate, "Upgrade from the previous version", func(t *testing.T, ctx context.Context) {
		u.installPrevious(t, ctx, upgradeManifest+trafficManifest(u.cluster))
		u.upgradeOperator(t, ctx)
		u.upgradeRouters(t, ctx)
		oneInstanceStaysActive(t, ctx, u.testCluster)
	})
	h.localStep(t, "Upgrade is rolled back with its routers", u.rollBackRouters)
	h.localStep(t, "Upgrade with the README's manifests", func(t *testing.T, ctx context.Context) { upgradeREADME(t, ctx, h) })
	h.localStep(t, "Upgrade with the production example", func(t *testing.T, ctx context.Context) { upgradeProduction(t, ctx, h) })
}

// installPrevious installs the previous release's chart, and applies a manifest with a WampCluster of three routers.
func (u *upgraded) installPrevious(t *testing.T, ctx context.Context, manifest string) {
	u.Step("The previous version, " + previous.Tag)
	operator, router, err := previous.Images(ctx, u.Cluster.Repo)
	must.Succeed(t, err)
	u.previousOperator = operator.Ref
	u.previousRouter = router.Ref
	_, err = u.Cluster.Kube(ctx, "load", operator.Archive, router.Archive)
	must.Succeed(t, err)
	if router.Ref == chartImage(t, u.harness, "wamp-router") {
		t.Fatalf("both charts use the image %s, so helm upgrade would keep the old routers", router.Ref)
	}
	previousChart, err := previous.Chart(ctx, u.Cluster.Repo)
	must.Succeed(t, err)
	u.resetNamespace(t, ctx)
	u.helm(t, ctx, previousChart, append(ownValues(), "podAnnotations.removed=later")...)
	u.awaitOperatorImage(t, ctx, operator.Ref)
	must.Succeed(t, u.Cluster.Apply(ctx, u.namespace, manifest))
	u.awaitHealthy(t, ctx, 3, 90*time.Second)
	u.awaitPolicy(t, ctx, v1alpha1.PartitionMajority)
	u.resources = u.stored(t, ctx)
	u.fromValues = u.objectsFromValues(t, ctx)
	u.Good("three routers of the previous version are one dealer")
}

// upgradeOperator upgrades the operator alone and rolls it back. That must restart no router.
func (u *upgraded) upgradeOperator(t *testing.T, ctx context.Context) {
	u.Step("helm upgrade with the router image pinned, and helm rollback, under load")
	before := u.incarnations(t, ctx)
	calls := u.traffic(t, ctx, nil)
	endBilling := u.billingTraffic(t, ctx)
	upgrade := func() {
		u.upgradeAsPrinted(t, ctx, "", "--set", "router.image.tag="+previous.Tag)
		u.keepsRouters(t, ctx, chartImage(t, u.harness, "wamp-operator"))
		u.awaitPolicy(t, ctx, v1alpha1.PartitionMajority)
		u.hasRemovedValue(t, ctx, true)
	}
	upgrade()
	u.rollback(t, ctx)
	u.keepsRouters(t, ctx, u.previousOperator)
	u.awaitPolicy(t, ctx, v1alpha1.PartitionMajority)
	if testrun.AtLeast(testrun.Long) {
		upgrade()
	}
	u.record(t, upgradeRestarts, countRestarts(before, u.incarnations(t, ctx)))
	endBilling(upgradeFailed)
	calls.end(t, ctx, upgradeFailed)
}

// keepsRouters waits until an operator with the given image is the leader and considers all routers up to date.
func (u *upgraded) keepsRouters(t *testing.T, ctx context.Context, image string) {
	t.Helper()
	u.awaitOperatorImage(t, ctx, image)
	u.operatorsReady(t, ctx)
	// Wait long enough for an unwanted restart of a router to begin.
	sleep(ctx, 3*time.Second)
	u.eventually(t, ctx, 90*time.Second, "three routers that the operator takes as up to date", func() (bool, string) {
		n := u.kubectl(t, ctx, "get", "wampcluster", u.cluster, "-o", "jsonpath={.status.updatedReplicas}")
		return n == "3", fmt.Sprintf("status.updatedReplicas is %q", n)
	})
	u.awaitHealthy(t, ctx, 3, 30*time.Second)
	u.resourcesKept(t, ctx)
}

// upgradeRouters upgrades to the chart's own router image.
func (u *upgraded) upgradeRouters(t *testing.T, ctx context.Context) {
	u.Step("The routers of this version take the place of the previous ones, under load")
	calls := u.traffic(t, ctx, nil)
	endBilling := u.billingTraffic(t, ctx)
	// Look for a mix of old and new routers only at LEVEL=long. They are all ready for just a moment, which a busy machine can miss.
	var mixed func() []string
	if testrun.AtLeast(testrun.Long) {
		mixed = u.watchMixedVersions(t, ctx, u.previousRouter)
	}
	u.upgradeAsPrinted(t, ctx, valuesFile(t))
	u.hasRemovedValue(t, ctx, false)
	u.awaitRouterImage(t, ctx, chartImage(t, u.harness, "wamp-router"), 3*time.Minute)
	endBilling(mixedFailed)
	calls.end(t, ctx, mixedFailed)
	u.resourcesKept(t, ctx)
	if mixed == nil {
		return
	}
	seen := mixed()
	if len(seen) == 0 {
		t.Fatal("while the routers were replaced, old and new ones were never seen as one dealer with equal lists")
	}
	u.Good("old and new routers were one dealer with equal lists: %s", strings.Join(seen, "; "))
}

// rollBackRouters returns operator and routers to the previous version, and then removes them.
func (u *upgraded) rollBackRouters(t *testing.T, ctx context.Context) {
	u.Step("helm rollback to the first revision, with the routers, under load")
	calls := u.traffic(t, ctx, nil)
	endBilling := u.billingTraffic(t, ctx)
	u.rollback(t, ctx, "1")
	u.awaitOperatorImage(t, ctx, u.previousOperator)
	u.awaitRouterImage(t, ctx, u.previousRouter, 3*time.Minute)
	endBilling(mixedFailed)
	calls.end(t, ctx, mixedFailed)
	u.resourcesKept(t, ctx)
	u.remove(t, ctx)
}

// remove uninstalls the chart and deletes the namespace, if they exist.
func (u *upgraded) remove(t *testing.T, ctx context.Context) {
	t.Helper()
	_, err := u.Cluster.Helm(ctx, "uninstall", "-n", demo.OperatorNamespace, demo.Release, "--ignore-not-found", "--wait", "--timeout=60s")
	must.Succeed(t, err)
	_, err = u.Cluster.Kubectl(ctx, "delete", "namespace", u.namespace, "--ignore-not-found", "--timeout=90s")
	must.Succeed(t, err)
}

// ownValues returns the Helm values of the first installation, which each upgrade must keep. Below LEVEL=long they omit the
// chart's WampCluster, because each Helm revision would wait for its Job.
func ownValues() []string {
	values := []string{"podAnnotations.team=platform"}
	if testrun.AtLeast(testrun.Long) {
		values = append(values, "cluster.enabled=true", "cluster.spec.replicas=0")
	}
	return values
}

// valuesFile returns the path of a file that has ownValues, and nothing else.
func valuesFile(t *testing.T) string {
	t.Helper()
	content := "podAnnotations: {team: platform}\n"
	if testrun.AtLeast(testrun.Long) {
		content += "cluster: {enabled: true, spec: {replicas: 0}}\n"
	}
	path := filepath.Join(t.TempDir(), "values.yaml")
	must.Succeed(t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

// hasRemovedValue checks whether podAnnotations.removed is in effect. The first installation sets that value, and valuesFile omits it.
func (u *upgraded) hasRemovedValue(t *testing.T, ctx context.Context, want bool) {
	t.Helper()
	out, err := u.Cluster.Kubectl(ctx, "get", "deployments", "-n", demo.OperatorNamespace, "-o", "jsonpath={.items[*].spec.template.metadata.annotations}")
	must.Succeed(t, err)
	if got := strings.Contains(out, `"removed"`); got != want {
		t.Errorf("podAnnotations.removed is in effect: %t, want %t; the annotations are %s", got, want, out)
	}
}

// objectsFromValues returns the parts of the installation that ownValues configure.
func (u *upgraded) objectsFromValues(t *testing.T, ctx context.Context) string {
	t.Helper()
	out, err := u.Cluster.Kubectl(ctx, "get", "deployments,wampclusters", "-n", demo.OperatorNamespace, "-o",
		`jsonpath={range .items[*]}{.kind} {.metadata.uid} {.spec.template.metadata.annotations.team}{"\n"}{end}`)
	must.Succeed(t, err)
	if !strings.Contains(out, "platform") {
		t.Errorf("the operator lacks the annotation of the release's values:\n%s", out)
	}
	return out
}

// upgradeAsPrinted runs a command of docs/upgrade.md with further flags, in the namespace of the test's operator. If file is
// not empty, it chooses the variant of the command that takes a values file.
func (u *upgraded) upgradeAsPrinted(t *testing.T, ctx context.Context, file string, flags ...string) {
	t.Helper()
	page, err := os.ReadFile(filepath.Join(u.Cluster.Repo, "docs/upgrade.md"))
	must.Succeed(t, err)
	printed := regexp.MustCompile(`(?m)^    helm (upgrade .*)$`).FindAllStringSubmatch(string(page), -1)
	chosen := slices.IndexFunc(printed, func(command []string) bool { return strings.Contains(command[1], "values.yaml") == (file != "") })
	if chosen < 0 {
		t.Fatalf("docs/upgrade.md has no command helm upgrade for the values file %q", file)
	}
	command := strings.NewReplacer("wamp-system", demo.OperatorNamespace, "values.yaml", file).Replace(printed[chosen][1])
	args := slices.Concat(strings.Fields(command), flags)
	u.Command("helm " + strings.Join(args, " "))
	_, err = u.Cluster.Helm(ctx, args...)
	must.Succeed(t, err)
}

// rollback runs helm rollback to the given revision, or by default to the preceding one.
func (u *upgraded) rollback(t *testing.T, ctx context.Context, revision ...string) {
	t.Helper()
	args := append([]string{"rollback", demo.Release}, revision...)
	u.Command("helm " + strings.Join(args, " "))
	_, err := u.Cluster.Helm(ctx, append(args, "-n", demo.OperatorNamespace, "--wait", "--timeout=3m")...)
	must.Succeed(t, err)
}

// resourcesKept checks that the custom resources, the Secrets, and the objects that the Helm values configure, are unchanged
// since the first installation.
func (u *upgraded) resourcesKept(t *testing.T, ctx context.Context) {
	t.Helper()
	now := u.stored(t, ctx)
	if now != u.resources {
		t.Errorf("the stored resources have changed from\n%s\nto\n%s", u.resources, now)
	}
	now = u.objectsFromValues(t, ctx)
	if now != u.fromValues {
		t.Errorf("what the release's own values configure has changed from\n%s\nto\n%s", u.fromValues, now)
	}
}

// stored returns the identity and the content of each custom resource and Secret in the namespace. It omits the routers'
// credentials, which each release derives from the other Secrets in its own way.
func (s *testCluster) stored(t *testing.T, ctx context.Context) string {
	t.Helper()
	resources := s.kubectl(t, ctx, "get", "wampclusters,wamprealms,wampprocedures,wampservices", "-o",
		`jsonpath={range .items[*]}{.kind} {.metadata.name} {.metadata.uid} {.metadata.generation} {.spec}{"\n"}{end}`)
	secrets := s.kubectl(t, ctx, "get", "secrets", "--field-selector=metadata.name!="+s.cluster+"-credentials", "-o",
		`jsonpath={range .items[*]}{.kind} {.metadata.name} {.metadata.uid} {.data}{"\n"}{end}`)
	return resources + "\n" + secrets
}

// helm installs a chart, or upgrades to it, with these values and no others.
func (s *testCluster) helm(t *testing.T, ctx context.Context, chart string, values ...string) {
	t.Helper()
	args := []string{"upgrade", "--install", demo.Release, chart, "--namespace", demo.OperatorNamespace, "--create-namespace", "--reset-values"}
	for _, v := range values {
		args = append(args, "--set", v)
	}
	s.Command("helm " + strings.Join(args, " "))
	if !filepath.IsAbs(chart) {
		args[3] = filepath.Join(s.Cluster.Repo, chart)
	}
	_, err := s.Cluster.Helm(ctx, append(args, "--wait", "--timeout=3m")...)
	must.Succeed(t, err)
}

// awaitOperatorImage waits until all operator pods have the given image.
func (s *testCluster) awaitOperatorImage(t *testing.T, ctx context.Context, image string) {
	t.Helper()
	s.eventually(t, ctx, time.Minute, "only operators with the image "+image, func() (bool, string) {
		seen, err := s.Cluster.Kubectl(ctx, "get", "pods", "-n", demo.OperatorNamespace, "-l", "app.kubernetes.io/name=wamp-operator",
			"-o", `jsonpath={range .items[*]}{.spec.containers[0].image} {end}`)
		must.Succeed(t, err)
		return slices.Equal(slices.Compact(strings.Fields(seen)), []string{image}), seen
	})
}

// chartImage returns the chart's default image for the named program.
func chartImage(t *testing.T, h *harness, name string) string {
	t.Helper()
	chart, err := os.ReadFile(filepath.Join(h.Cluster.Repo, "charts/wamp-operator/Chart.yaml"))
	must.Succeed(t, err)
	for line := range strings.Lines(string(chart)) {
		if version, ok := strings.CutPrefix(line, "appVersion: "); ok {
			return "ghcr.io/wamp-operator/" + name + ":" + strings.Trim(strings.TrimSpace(version), `"`)
		}
	}
	t.Fatal("Chart.yaml has no appVersion")
	return ""
}

// watchMixedVersions polls the routers while they are replaced. seen returns the combinations of old and new routers that
// were observed to form one dealer.
func (s *testCluster) watchMixedVersions(t *testing.T, ctx context.Context, old string) (seen func() []string) {
	t.Helper()
	ctx, cancel := context.WithCancel(ctx)
	var all []string
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for ctx.Err() == nil {
			sleep(ctx, minPollInterval)
			out, err := s.Cluster.Kubectl(ctx, "get", "pods", "-n", s.namespace, "-l", "wamp-operator.io/cluster="+s.cluster,
				"-o", `jsonpath={range .items[*]}{.spec.containers[0].image} {end}`)
			if err != nil {
				continue
			}
			images := strings.Fields(out)
			n := len(images) - len(slices.DeleteFunc(slices.Clone(images), func(image string) bool { return image == old }))
			what := fmt.Sprintf("%d old and %d new", n, len(images)-n)
			if n == 0 || n == 3 || len(images) != 3 || slices.Contains(all, what) {
				continue
			}
			if states, err := s.states(ctx); err == nil && disagree(states, 3) == "" {
				all = append(all, what)
			}
		}
	}()
	return func() []string {
		cancel()
		<-ended
		return all
	}
}
