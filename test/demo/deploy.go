package demo

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
)

// Deploy installs the operator of this checkout into the cluster of kubectl's current context, and waits
// until it runs. If the nodes have no way to get the images, it fails before it builds or changes anything.
func (d *Demo) Deploy(ctx context.Context, namespace string, helmArgs ...string) error {
	c := d.Cluster
	c.context = os.Getenv("KUBECONFIG")
	if err := c.tools(ctx, d.lines()); err != nil {
		return err
	}
	current, err := c.Kubectl(ctx, "config", "current-context")
	if err != nil {
		return fmt.Errorf("no cluster is selected; create one with `kind create cluster`, or set KUBECONFIG: %w", err)
	}
	current = strings.TrimSpace(current)
	d.Step("Deploying to the context " + current)
	loader, err := c.imageLoader(ctx, current)
	if err != nil {
		return err
	}
	if loader == nil && !c.Local() && d.Images.Repository == "" {
		return fmt.Errorf("the nodes of %s need a registry: make deploy IMAGE_REGISTRY=registry.example.com/wamp (a cluster of kind, k3d or minikube needs none, if that program is in PATH)", current)
	}
	if err := d.chooseArch(ctx); err != nil {
		return err
	}
	d.Images.deployed = true
	if err := d.build(ctx); err != nil {
		return err
	}
	if c.Local() {
		err = d.Images.Load(ctx, c, d.lines())
	} else {
		err = d.provide(ctx)
	}
	if err != nil {
		return err
	}

	d.Step("The chart")
	args := slices.Concat([]string{
		"upgrade", "--install", Release, "charts/wamp-operator", "--kube-context", current, "--namespace", namespace, "--create-namespace",
		"--reset-then-reuse-values", "--wait", "--timeout=3m",
	}, d.Images.values(), helmArgs)

	if keepsDeletedValues(helmArgs) {
		d.Text("Helm keeps the values that you have deleted from your file. If the file has all your values,\n" +
			"use HELM_FLAGS='--reset-values --values FILE'.")
	}

	d.Command("helm " + strings.Join(args, " "))
	if _, err := c.Helm(ctx, args...); err != nil {
		pods, _ := c.Kubectl(ctx, "get", "pods", "-n", namespace)
		err = fmt.Errorf("%w\n%s", err, pods)
		if loader != nil && d.Images.Repository == "" && pullFailure.MatchString(pods) {
			// k3d and minikube exit with 0 when they cannot load an image.
			return fmt.Errorf("%w\nAn image may not have reached the nodes, although %s reported success. Check the free disk space of the nodes, and read the output of:\n  %s %s",
				err, loader[0], strings.Join(loader, " "), d.Images.archive("wamp-operator"))
		}
		return err
	}
	d.Good("the operator runs in the namespace %s", namespace)
	d.Say("No router runs until you create a WampCluster. Go on with README.md, or with docs/getting-started.md.")
	return nil
}

// pullFailure matches the status of a pod whose node lacks the image: ErrImagePull, ImagePullBackOff or ErrImageNeverPull.
var pullFailure = regexp.MustCompile(`ErrImage|ImagePull`)

var (
	valuesFileFlag = regexp.MustCompile(`^(-f|--values\b)`)
	resetFlag      = regexp.MustCompile(`^--(reset-values)(=true)?$`)
)

// keepsDeletedValues reports whether Helm merges a values file with the earlier values of the release.
func keepsDeletedValues(helmArgs []string) bool {
	return slices.ContainsFunc(helmArgs, valuesFileFlag.MatchString) && !slices.ContainsFunc(helmArgs, resetFlag.MatchString)
}

// chooseArch selects the nodes' CPU architecture for the images, since it may differ from this machine's.
func (d *Demo) chooseArch(ctx context.Context) error {
	out, err := d.Cluster.Kubectl(ctx, "get", "nodes", "--request-timeout=15s", "-o", "jsonpath={.items[*].status.nodeInfo.architecture}")
	if err != nil {
		return err
	}
	all := slices.Compact(slices.Sorted(strings.FieldsSeq(out)))
	if len(all) != 1 {
		return fmt.Errorf("the nodes have the architectures %v, want one; the Dockerfile builds images for several", all)
	}
	d.Images.arch = all[0]
	return nil
}
