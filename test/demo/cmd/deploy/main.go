// Command deploy installs a checkout into the cluster of kubectl's current context. `make deploy` runs it. Arguments are passed to helm.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/wamp-operator/wamp-operator/test/demo"
)

func main() {
	var (
		cluster demo.Cluster
		images  demo.Images
	)
	flag.StringVar(&cluster.Repo, "repo", "..", "root of the repository")
	flag.StringVar(&cluster.Tool, "kube", "", "program of hack/kube (required)")
	flag.StringVar(&cluster.Kubeconfig, "kubeconfig", "", "the kubeconfig in use; empty if it is that of hack/kube")
	flag.StringVar(&images.Dir, "images", "", "directory for image archives (required)")
	flag.StringVar(&images.Repository, "image-registry", "", "prefix of the image names, to which the images are pushed")
	namespace := flag.String("namespace", "wamp-system", "namespace of the operator")
	extra := flag.String("extra-images", "", "further images, each as NAME=SOURCE, separated by spaces")
	flag.Parse()
	images.Extra = strings.Fields(*extra)
	if cluster.Tool == "" || images.Dir == "" {
		flag.Usage()
		os.Exit(2)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	d := &demo.Demo{Screen: demo.NewScreen(os.Stdout), Cluster: &cluster, Images: &images}
	err := d.Deploy(ctx, *namespace, flag.Args()...)
	stop()
	if err != nil {
		fmt.Fprintf(os.Stderr, "\ndeploy: %v\n", err)
		os.Exit(1)
	}
}
