package demo

import (
	"bufio"
	"context"
	"fmt"
	"path/filepath"
	"strings"
)

// ShowPage serves the page of kubectl wamp ui and prints its address. On a terminal it serves until ctx
// ends. Elsewhere it prints the command only.
func (d *Demo) ShowPage(ctx context.Context) error {
	if !d.terminal {
		d.Command("go run ./cmd/kubectl-wamp ui demo -n " + Namespace + "   # the web UI")
		d.NextStep()
		return nil
	}
	const work = "compiling kubectl wamp, for the web UI"
	d.Say("%s", d.paint(dim, work))
	// The path is relative to the repository's root, where commands run.
	plugin := filepath.Join("bin", "kubectl-wamp")
	build := d.Cluster.Command(ctx, "go", "build", "-trimpath", "-o", plugin, "./cmd/kubectl-wamp")
	// Build with the same setting as the images, so that most packages come from the build cache.
	build.Env = append(build.Environ(), "CGO_ENABLED=0")
	err := d.whileWorking(work, func() error {
		_, err := d.Cluster.run(build)
		return err
	})
	if err != nil {
		return err
	}
	page := d.Cluster.Command(ctx, plugin, "ui", "demo", "-n", Namespace, "--browser=false")
	out, err := page.StdoutPipe()
	if err != nil {
		return err
	}
	var said strings.Builder
	page.Stderr = &said
	if err := page.Start(); err != nil {
		return err
	}
	if address, err := bufio.NewReader(out).ReadString('\n'); err == nil {
		d.NextStep()
		d.Say("Or stop a router or a callee, and watch the take-over at this address. Ctrl-C ends the web UI; the routers stay.")
		d.Say("%s", d.paint(bold, strings.TrimSpace(address)))
	}
	if err := page.Wait(); err != nil && ctx.Err() == nil {
		return fmt.Errorf("kubectl wamp ui: %w\n%s", err, said.String())
	}
	return nil
}
