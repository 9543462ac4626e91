package e2e

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/wamp-operator/wamp-operator/test/day"
)

// shopReleases runs the releases of `make day` with real Deployments, and judges them in the same way.
func shopReleases(t *testing.T, ctx context.Context, b *bench) {
	b.exampleSite(t, ctx) // loads the image
	b.Step("The releases of examples/shop")
	s := &site{bench: b, namespace: "wamp-shop", cluster: "shop"}
	s.fresh(t, ctx)

	repo, err := filepath.Abs(b.Cluster.Repo)
	must(t, err)
	dir, err := filepath.Abs(filepath.Join(s.exampleDir(), "shop"))
	must(t, err)
	must(t, os.RemoveAll(dir))
	programs := day.Programs{Repo: repo, Python: "/usr/bin/python3", Packages: filepath.Join(dir, "packages")}
	must(t, day.BuildPackages(ctx, repo, repo, programs.Packages))

	table := day.Heading()
	options := day.Options{Programs: programs, Seed: 1, Timed: *long, Dir: dir, Report: func(row day.Row) {
		table += row.String()
		if len(row.Violations) > 0 {
			t.Errorf("%s: %q; %s has the journal", row.Step, row.Violations, dir)
		}
	}}
	err = day.RunOnPods(ctx, options, day.Kubernetes{
		Image: "greeter-go:dev",
		Kubectl: func(ctx context.Context, args ...string) (string, error) {
			return b.Cluster.Kubectl(ctx, append(args, "-n", s.namespace)...)
		},
	})
	t.Logf("\n%s", table)
	must(t, err)
	_, err = b.Cluster.Kubectl(ctx, "delete", "namespace", s.namespace, "--timeout=90s")
	must(t, err)
}
