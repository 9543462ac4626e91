package e2e

import (
	"context"
	"crypto/tls"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/test/released/previous"
)

// exampleRealm is the realm of the README's manifests and of the production example.
const exampleRealm = "realm1"

// productionTickets is the Secret with the tickets that the production example refers to.
const productionTickets = `
apiVersion: v1
kind: Secret
metadata: {name: example-tickets}
stringData: {greeter: ticket-of-greeter, web: ticket-of-web, admin: ticket-of-admin}
---
`

// upgradeREADME upgrades the manifests of the previous release's README. Its callees are pods that run that release's wamp.
func upgradeREADME(t *testing.T, ctx context.Context, h *harness) {
	u := newUpgraded(t, ctx, h, "demo")
	u.loadPreviousWamp(t, ctx)
	u.installPrevious(t, ctx, u.previousFile(t, ctx, "examples/standby/routers.yaml")+u.previousFile(t, ctx, "examples/standby/greet.yaml"))
	u.awaitRealm(t, ctx)
	must.Succeed(t, u.Cluster.Apply(ctx, u.namespace, u.previousFile(t, ctx, "examples/standby/callees.yaml")))
	u.do(t, ctx, "rollout", "status", "statefulset/greeter", "--timeout=2m")

	b := newBilling(t)
	b.procedure = exampleProcedure
	b.caller = client.Config{Realm: exampleRealm}
	u.upgradeTwice(t, ctx, b, "ws://"+u.service(t, ctx)+"/ws")
}

// upgradeProduction upgrades the previous release's examples/production.yaml. Its clients log in with tickets over TLS.
func upgradeProduction(t *testing.T, ctx context.Context, h *harness) {
	u := newUpgraded(t, ctx, h, "example")
	ca := newAuthority()
	certificate, _ := ca.secret(u.cluster)
	certificate = strings.Replace(certificate, "{name: certificate}", "{name: example-tls}", 1)
	u.installPrevious(t, ctx, certificate+productionTickets+u.previousFile(t, ctx, "examples/production.yaml"))
	u.awaitRealm(t, ctx)

	secure := &tls.Config{RootCAs: ca.Pool(), ServerName: u.cluster, MinVersion: tls.VersionTLS13}
	url := "wss://" + u.service(t, ctx) + "/ws"
	b := newBilling(t)
	b.procedure = exampleProcedure
	b.callee = client.Config{Realm: exampleRealm, TLS: secure, Login: client.Ticket("greeter", "ticket-of-greeter")}
	b.caller = client.Config{Realm: exampleRealm, TLS: secure, Login: client.Ticket("web", "ticket-of-web")}
	b.serve(t, ctx, url, "greeter-a")
	b.serve(t, ctx, url, "greeter-b")
	u.upgradeTwice(t, ctx, b, url)
}

// newUpgraded removes the operator and all WampClusters of earlier steps, which would take part in the trial of a new image.
func newUpgraded(t *testing.T, ctx context.Context, h *harness, cluster string) *upgraded {
	t.Helper()
	u := &upgraded{testCluster: &testCluster{harness: h, namespace: "wamp-upgrade", cluster: cluster}}
	u.remove(t, ctx)
	_, err := h.Cluster.Kubectl(ctx, "delete", "wampclusters", "--all", "--all-namespaces", "--cascade=foreground", "--timeout=90s")
	must.Succeed(t, err)
	return u
}

// previousFile returns a manifest of the previous release, followed by a document separator.
func (u *upgraded) previousFile(t *testing.T, ctx context.Context, name string) string {
	t.Helper()
	checkout, err := previous.Checkout(ctx, u.Cluster.Repo)
	must.Succeed(t, err)
	content, err := os.ReadFile(filepath.Join(checkout, name))
	must.Succeed(t, err)
	return string(content) + "---\n"
}

// loadPreviousWamp loads the previous release's wamp onto the nodes, as the image that the README's callees name.
func (u *upgraded) loadPreviousWamp(t *testing.T, ctx context.Context) {
	t.Helper()
	program, err := previous.Program(ctx, u.Cluster.Repo, "wamp")
	must.Succeed(t, err)
	dir := t.TempDir()
	out, err := u.Cluster.Command(ctx, "go", "run", "./hack/images", "-out", dir, "-repo", "ghcr.io/wamp-operator", "-tag", "dev", "wamp="+program).CombinedOutput()
	if err != nil {
		t.Fatalf("building the image of the previous release's wamp: %v\n%s", err, out)
	}
	_, err = u.Cluster.Kube(ctx, "load", filepath.Join(dir, "wamp.tar"))
	must.Succeed(t, err)
}

// awaitRealm waits until clients can join the realm through the Service.
func (u *upgraded) awaitRealm(t *testing.T, ctx context.Context) {
	t.Helper()
	u.do(t, ctx, "wait", "--for=condition=Ready", "--timeout=2m", "wamprealms", "--all")
	u.endpoints(t, ctx, 3)
}

// upgradeTwice upgrades operator and routers, rolls both back, and upgrades again, while callers of b call through url. The
// same clients run throughout. At the end it removes the installation.
func (u *upgraded) upgradeTwice(t *testing.T, ctx context.Context, b *billing, url string) {
	t.Helper()
	awaitRelease := func(operator, router string) {
		t.Helper()
		u.awaitOperatorImage(t, ctx, operator)
		u.awaitRouterImage(t, ctx, router, 3*time.Minute)
		u.exampleCallees(t, ctx, 2)
		u.do(t, ctx, "wait", "--for=condition=Ready", "--timeout=1m", "wamprealms,wampprocedures,wampservices", "--all")
		u.resourcesKept(t, ctx)
	}
	upgrade := func(title string) {
		t.Helper()
		u.Step(title)
		u.upgradeAsPrinted(t, ctx, "")
		awaitRelease(chartImage(t, u.harness, "wamp-operator"), chartImage(t, u.harness, "wamp-router"))
		u.awaitPolicy(t, ctx, v1alpha1.PartitionMajority)
	}
	awaitRelease(u.previousOperator, u.previousRouter)
	b.call(t, ctx, url, 30*time.Second)
	b.call(t, ctx, url, 30*time.Second)

	upgrade("helm upgrade of operator and routers, under load")
	u.Step("helm rollback of operator and routers, under load")
	u.rollback(t, ctx)
	awaitRelease(u.previousOperator, u.previousRouter)
	upgrade("The same upgrade again, under load")

	u.endBilling(t, b, mixedFailed)
	u.remove(t, ctx)
}
