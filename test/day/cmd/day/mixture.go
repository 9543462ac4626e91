package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/wamp-operator/wamp-operator/test/day"
	"github.com/wamp-operator/wamp-operator/test/released/previous"
)

// mixture selects which components of a run come from the previous release.
type mixture struct {
	name              string
	routers, packages bool
}

var (
	current          = mixture{name: "current"}
	previousRouters  = mixture{name: "previous-routers", routers: true}
	previousPackages = mixture{name: "previous-packages", packages: true}
	previousRelease  = mixture{name: "previous-release", routers: true, packages: true}
)

const compare = "compare"

func chooseMixtures(value string) ([]mixture, error) {
	mixtures, ok := map[string][]mixture{
		"":         {current},
		"routers":  {previousRouters},
		"packages": {previousPackages},
		"all":      {previousRelease},
		compare:    {previousRelease, previousRouters, previousPackages, current},
	}[value]
	if !ok {
		return nil, fmt.Errorf("-previous: %q is not one of routers, packages, all, compare", value)
	}
	return mixtures, nil
}

// build returns the programs of a mixture. Mixtures with the same packages share a folder in dir.
func (m mixture) build(ctx context.Context, dir string) (day.Programs, error) {
	root, err1 := filepath.Abs(*repo)
	programs, err2 := filepath.Abs(*bin)
	err := errors.Join(err1, err2)
	p := day.Programs{
		Repo: root, Router: filepath.Join(programs, "wamp-router"), Wamp: filepath.Join(programs, "wamp"),
		Python: *python, Packages: filepath.Join(dir, "current"),
	}
	if err == nil && m.routers {
		p.Router, err = previous.Router(ctx, root)
	}
	source := root
	if err == nil && m.packages {
		p.Packages = filepath.Join(dir, "previous")
		source, err = previous.Checkout(ctx, root)
	}
	if err != nil {
		return p, err
	}
	if _, err := os.Stat(p.Packages); err == nil {
		return p, nil
	}
	return p, day.BuildPackages(ctx, root, source, p.Packages)
}
