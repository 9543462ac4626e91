// Command demo shows three router pods that act as one. `make demo` runs it.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/wamp-operator/wamp-operator/test/demo"
)

func main() {
	var (
		cluster demo.Cluster
		images  demo.Images
	)
	flag.StringVar(&cluster.Repo, "repo", "..", "root of the repository")
	flag.StringVar(&cluster.Tool, "kube", "", "program of hack/kube (required)")
	flag.StringVar(&cluster.Kubeconfig, "kubeconfig", "", "use this cluster in place of the local one")
	flag.StringVar(&images.Dir, "images", "", "directory for image archives (required)")
	flag.StringVar(&images.Repository, "image-registry", "", "prefix of the image names, to which the images are pushed; only with -kubeconfig")
	pods := flag.Bool("pods", true, "go on to pods on a local Kubernetes, as root on Linux")
	began := flag.Int64("began", time.Now().Unix(), "Unix time at which the clock of the steps starts")
	flag.Parse()
	if cluster.Tool == "" || images.Dir == "" {
		flag.Usage()
		os.Exit(2)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	d := &demo.Demo{Screen: demo.NewScreen(os.Stdout), Cluster: &cluster, Images: &images}
	d.SetBeginning(time.Unix(*began, 0))
	if err := run(ctx, d, *pods); err != nil && ctx.Err() != nil {
		fmt.Fprintln(os.Stderr, "\ndemo: "+interrupted(&cluster))
		os.Exit(130)
	} else if err != nil {
		fmt.Fprintf(os.Stderr, "\ndemo: %v\n", err)
		os.Exit(1)
	}
}

// interrupted stops what the run has started, and returns a message that says what is still running.
func interrupted(cluster *demo.Cluster) string {
	ended, err := cluster.Undo()
	switch {
	case err != nil:
		return fmt.Sprintf("interrupted; the local Kubernetes could not be ended, try `make kube-down`: %v", err)
	case ended:
		return "interrupted; nothing of it runs any more"
	case cluster.Local():
		return "interrupted; if a local Kubernetes was running before, `make kube-down` ends it"
	}
	return "interrupted; what is installed in the cluster stays, and the next run goes on from there. To remove it:\n" + demo.RemoveCommands
}

func run(ctx context.Context, d *demo.Demo, pods bool) error {
	d.Welcome(pods)
	if d.Cluster.Local() {
		if err := d.Preview(ctx); err != nil {
			return err
		}
		if !pods {
			d.NextStep()
			return nil
		}
	}
	if err := d.Prepare(ctx); errors.Is(err, demo.ErrNoKubernetes) {
		d.WithoutPods()
		return nil
	} else if err != nil {
		return err
	}
	for _, step := range []func(context.Context) error{d.Install, d.Apply, d.StartCallees} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	if _, err := d.Look(ctx); err != nil {
		return err
	}
	if _, err := d.Rotate(ctx); err != nil {
		return err
	}
	takeover, err := d.Failover(ctx)
	if err != nil {
		return err
	}
	if err := d.Return(ctx, takeover); err != nil {
		return err
	}
	if _, _, err := d.Refuse(ctx); err != nil {
		return err
	}
	if _, err := d.Nonsense(ctx); err != nil {
		return err
	}
	d.Farewell()
	return d.ShowPage(ctx)
}
