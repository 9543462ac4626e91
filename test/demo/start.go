package demo

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"runtime"
)

// ErrNoKubernetes means that this machine cannot run the Kubernetes of hack/kube.
var ErrNoKubernetes = errors.New("a local Kubernetes needs Linux, root, runc and nftables")

// unfitHost is the exit status with which hack/kube reports that this machine cannot run Kubernetes.
const unfitHost = 3

// bringUp starts the local Kubernetes.
func (d *Demo) bringUp(ctx context.Context) error {
	if runtime.GOOS != "linux" || os.Geteuid() != 0 {
		return ErrNoKubernetes
	}
	d.Step("Real pods, on a Kubernetes on this machine")
	d.Say("The first run builds its programs, or with micromamba only some of them. That takes minutes. Or interrupt, and run: %s", otherClusterCommand(exec.LookPath))
	stopCompiling := precompileImages(ctx, d.Cluster)
	defer stopCompiling()
	err := d.whileWorking("setting up Kubernetes", func() error { return d.Cluster.Up(ctx, d.lines()) })
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == unfitHost {
		return ErrNoKubernetes
	}
	return err
}

// precompileImages fills Go's build cache for the images, at the lowest priority, while downloads and the boot of Kubernetes leave
// cores idle. stop interrupts the compiler and waits for it. Errors are left to Images.Build, which does the remaining work.
func precompileImages(ctx context.Context, c *Cluster) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	// Use the same flags and environment as hack/images, so that it hits the cache. Given several packages, go build skips linking.
	compile := c.Command(ctx, "nice", "-n", "19", "go", "build", "-trimpath", "./cmd/wamp-operator", "./cmd/wamp-router")
	compile.Env = append(compile.Env, "CGO_ENABLED=0", "GOGC=400")
	compile.Cancel = func() error { return compile.Process.Signal(os.Interrupt) }
	if compile.Start() != nil {
		return cancel
	}
	return func() {
		cancel()
		_ = compile.Wait()
	}
}

// WithoutPods prints the closing advice for a demonstration that ran without Kubernetes.
func (d *Demo) WithoutPods() {
	d.Gap()
	remedy := "run this as root on Linux"
	if runtime.GOOS == "linux" && os.Geteuid() == 0 {
		remedy = "remove the cause above (a container has to be privileged, for CAP_SYS_ADMIN and CAP_NET_ADMIN)"
	}
	d.Say("For the same on real pods, %s, or: %s", remedy, otherClusterCommand(exec.LookPath))
	d.NextStep()
}

// otherClusterCommand returns the command that runs the demonstration on another Kubernetes.
func otherClusterCommand(lookPath func(program string) (string, error)) string {
	if _, err := lookPath("kind"); err == nil {
		return "kind create cluster --kubeconfig ~/.kube/wamp-demo && make demo KUBECONFIG=~/.kube/wamp-demo"
	}
	return "make demo KUBECONFIG=~/.kube/config IMAGE_REGISTRY=registry.example.com/wamp"
}
