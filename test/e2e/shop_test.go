package e2e

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/test/day"
)

// shopReleases runs the releases of `make day` with real Deployments.
func shopReleases(t *testing.T, ctx context.Context, h *harness) {
	runShop(t, ctx, h, "The releases of examples/shop", day.RunOnPods)
}

// shopScales changes the number of routers under the traffic of the shop.
func shopScales(t *testing.T, ctx context.Context, h *harness) {
	runShop(t, ctx, h, "1, 3, 9 and 3 routers with partitionPolicy Majority, under the traffic of examples/shop", day.ScaleOnPods)
}

// runShop runs the shop in its own namespace, and judges each step as `make day` does.
func runShop(t *testing.T, ctx context.Context, h *harness, title string, run func(context.Context, day.Options, day.Kubernetes) error) {
	// Setting up the examples also loads the image that the shop's pods use.
	h.exampleCluster(t, ctx)
	h.Step(title)
	s := &testCluster{harness: h, namespace: "wamp-shop", cluster: "shop"}
	s.resetNamespace(t, ctx)

	repo, err := filepath.Abs(h.Cluster.Repo)
	must.Succeed(t, err)
	dir, err := filepath.Abs(filepath.Join(s.exampleDir(), "shop"))
	must.Succeed(t, err)
	must.Succeed(t, os.RemoveAll(dir))
	programs := day.Programs{Repo: repo, Python: "/usr/bin/python3", Packages: filepath.Join(dir, "packages")}
	must.Succeed(t, day.BuildPackages(ctx, repo, repo, programs.Packages))

	table := day.Heading()
	options := day.Options{Programs: programs, Seed: 1, Timed: testrun.AtLeast(testrun.Long), Dir: dir, Report: func(row day.Row) {
		table += row.String()
		if len(row.Violations) > 0 {
			t.Errorf("step %s has the violations %q; its journal is in %s", row.Step, row.Violations, dir)
		}
	}}
	err = run(ctx, options, day.Kubernetes{
		Image: "greeter-go:dev",
		Kubectl: func(ctx context.Context, args ...string) (string, error) {
			return h.Cluster.Kubectl(ctx, append(args, "-n", s.namespace)...)
		},
	})
	t.Logf("\n%s", table)
	must.Succeed(t, err)
	_, err = h.Cluster.Kubectl(ctx, "delete", "namespace", s.namespace, "--timeout=90s")
	must.Succeed(t, err)
}
