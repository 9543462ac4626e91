package demo

import (
	"fmt"
	"strings"
)

// title and estimate must match the README. The estimate assumes empty caches and two cores.
const (
	title    = "Highly available WAMP routing on Kubernetes"
	estimate = "about 3 minutes without pods and 12 with them"
)

// Welcome prints an introduction. If pods is false, a local demonstration runs only in this process.
func (d *Demo) Welcome(pods bool) {
	fmt.Fprintln(d.out, d.paint(bold, title))
	if d.Cluster.Local() && !pods {
		d.Say("Shows three routers that act as one, in this process.")
		return
	}
	if d.Cluster.Local() {
		d.Say("Shows three routers that act as one: first in this process, then, as root on Linux,\nas pods of a Kubernetes on this machine.")
		d.Say("The first run sets up that Kubernetes, and installs Debian packages. On two cores, it takes\n%s. To skip the pods, run: make demo PODS=no", estimate)
		return
	}
	d.Say("Installs the operator into the cluster of %s\nand shows three routers that act as one. It needs:", d.Cluster.Kubeconfig)
	d.Say("- Kubernetes 1.31 or newer\n" +
		"- a user with the role cluster-admin: it creates custom resource definitions and cluster roles\n" +
		"- nodes that can get three images: from a registry (IMAGE_REGISTRY=…), or loaded into them")
	d.Say("It makes the namespaces %s and %s, and leaves them for you to look at.", OperatorNamespace, Namespace)
}

// Farewell says how to look at the cluster, and how to remove the demonstration.
func (d *Demo) Farewell() {
	d.Step("The routers keep running; test/demo/README.md shows what to try")
	if d.Cluster.Local() {
		d.Command(`eval "$(go run ./hack/kube env)"   # kubectl and helm for this cluster`)
		d.Command("make kube-down   # removes the cluster")
		return
	}
	// Print the export first. Without it, the removal commands would act on the shell's current cluster.
	d.Command("export KUBECONFIG=" + d.Cluster.Kubeconfig)
	d.Say("To remove them:")
	for line := range strings.Lines(RemoveCommands) {
		d.Command(strings.TrimSpace(line))
	}
}

// NextStep prints a reference to the tutorial.
func (d *Demo) NextStep() {
	d.Gap()
	d.Say("%s", d.paint(bold, "Next, write a service of your own with Getting started: docs/getting-started.md"))
}

// RemoveCommands are the shell commands that remove the demonstration from an existing cluster.
const RemoveCommands = "  helm -n " + OperatorNamespace + " uninstall " + Release + `
  kubectl delete namespace ` + Namespace + " " + OperatorNamespace + `
  kubectl delete crd wampclusters.wamp-operator.io wamprealms.wamp-operator.io wampprocedures.wamp-operator.io wampservices.wamp-operator.io`
