package day

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// Programs holds the paths of the programs that the simulation runs. All paths are absolute.
type Programs struct {
	// Repo is the root of the repository.
	Repo string
	// Router and Wamp are the paths of the wamp-router and wamp binaries.
	Router, Wamp string
	// Python is an interpreter that has Autobahn.
	Python string
	// Packages is a folder that BuildPackages has filled.
	Packages string
}

// BuildPackages fills dir from the checkout at source: with its client packages, its shop's orders service, and the stock service built
// with its Go client. source can be the repository itself, or the previous release.
func BuildPackages(ctx context.Context, repo, source, dir string) error {
	// Copy the JavaScript package rather than use it in place, so that it loads Autobahn from NODE_PATH.
	copies := map[string]string{
		"clients/python/wamp_service": "python/wamp_service",
		"clients/javascript":          "modules/wamp-service",
		"examples/shop/orders":        orders,
	}
	for from, to := range copies {
		if err := os.CopyFS(filepath.Join(dir, to), os.DirFS(filepath.Join(source, from))); err != nil {
			return err
		}
	}
	// Use a build overlay to compile the stock program inside the module at source, without modifying that checkout.
	files := map[string]string{}
	for _, name := range []string{"main.go", "stock.go"} {
		files[filepath.Join(source, "cmd/day-stock", name)] = filepath.Join(repo, "test/day/programs/stock", name)
	}
	overlay, err := json.Marshal(map[string]any{"Replace": files})
	if err != nil {
		return err
	}
	overlayFile := filepath.Join(dir, "overlay.json")
	if err := os.WriteFile(overlayFile, overlay, 0o600); err != nil {
		return err
	}
	build := exec.CommandContext(ctx, "go", "build", "-C", source, "-overlay", overlayFile, "-buildvcs=false", "-ldflags=-s -w",
		"-o", filepath.Join(dir, stock), "./cmd/day-stock")
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("building stock with the client of %s: %w\n%s", source, err, out)
	}
	return nil
}

func (p Programs) command(program string) []string {
	switch program {
	case orders:
		return []string{p.Python, "-B", filepath.Join(p.Repo, "test/day/programs/orders_release.py"), filepath.Join(p.Packages, orders, "orders.py")}
	case front:
		return []string{"node", filepath.Join(p.Repo, "test/day/programs/front.js")}
	default:
		return []string{filepath.Join(p.Packages, stock)}
	}
}

func (p Programs) env() []string {
	return []string{
		"PYTHONPATH=" + filepath.Join(p.Packages, "python") + ":" + filepath.Join(p.Packages, orders),
		"NODE_PATH=" + filepath.Join(p.Packages, "modules") + ":" + filepath.Join(p.Repo, "clients/node_modules"),
	}
}
