// Package previous builds the programs and the chart of the previous release from the repository's
// history, for upgrade tests.
package previous

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
)

const (
	// Commit is the commit of the previous release, from which upgrades are tested.
	Commit = "edd4de9fc1c4f5bd992bf2c8b0ceded44c96b5f2"
	// Tag is the previous release's image tag, which equals its chart's appVersion.
	Tag = "0.16.0"
)

// Image holds the reference of one of the previous release's images, and the path of its archive.
type Image struct{ Ref, Archive string }

// Images builds and caches the previous release's operator and router images. repo is the root of the repository, with
// history as far back as Commit.
func Images(ctx context.Context, repo string) (operator, router Image, err error) {
	const repository = "ghcr.io/wamp-operator"
	dir, err := cachedDir(ctx, repo, "images", func(src, out string) error {
		return run(ctx, src, "go", "run", "./hack/images", "-out", out, "-repo", repository, "-tag", Tag, "-version", "v"+Tag,
			"wamp-operator=./cmd/wamp-operator", "wamp-router=./cmd/wamp-router")
	})
	if err != nil {
		return Image{}, Image{}, fmt.Errorf("building the images of the previous version: %w", err)
	}
	image := func(name string) Image {
		return Image{Ref: repository + "/" + name + ":" + Tag, Archive: filepath.Join(dir, name+".tar")}
	}
	return image("wamp-operator"), image("wamp-router"), nil
}

// Router builds the previous release's wamp-router, and returns the binary's path.
func Router(ctx context.Context, repo string) (string, error) {
	return Program(ctx, repo, "wamp-router")
}

// Program builds the previous release's cmd/NAME unless it is cached, and returns the binary's path.
func Program(ctx context.Context, repo, name string) (string, error) {
	dir, err := cachedDir(ctx, repo, name, func(src, out string) error {
		return run(ctx, src, "go", "build", "-trimpath", "-o", filepath.Join(out, name), "./cmd/"+name)
	})
	if err != nil {
		return "", fmt.Errorf("building %s of release %s: %w", name, Tag, err)
	}
	return filepath.Join(dir, name), nil
}

// Checkout returns a directory with all files of the previous release. Callers must not write there.
func Checkout(ctx context.Context, repo string) (string, error) {
	dir, err := cachedDir(ctx, repo, "checkout", func(src, out string) error {
		if err := os.Remove(out); err != nil {
			return err
		}
		return os.Rename(src, out)
	})
	if err != nil {
		return "", fmt.Errorf("unpacking release %s: %w", Tag, err)
	}
	return dir, nil
}

// Chart returns the directory of the release's chart.
func Chart(ctx context.Context, repo string) (string, error) {
	dir, err := cachedDir(ctx, repo, "chart", func(src, out string) error {
		return os.CopyFS(out, os.DirFS(filepath.Join(src, "charts", "wamp-operator")))
	})
	if err != nil {
		return "", fmt.Errorf("unpacking the chart of the previous version: %w", err)
	}
	return dir, nil
}

// cachedDir returns a directory in the cache. If the directory does not exist yet, build fills it from the release's sources.
func cachedDir(ctx context.Context, repo, what string, build func(src, out string) error) (string, error) {
	cache, err := releaseCache()
	if err != nil {
		return "", err
	}
	if err := os.MkdirAll(cache, 0o755); err != nil {
		return "", err
	}
	unlock, err := lock(filepath.Join(cache, "lock"))
	if err != nil {
		return "", err
	}
	defer unlock()
	dir := filepath.Join(cache, what)
	if _, err := os.Stat(dir); err == nil {
		return dir, nil
	}
	tmp, err := os.MkdirTemp(cache, "tmp-")
	if err != nil {
		return "", err
	}
	defer func() { _ = os.RemoveAll(tmp) }()
	src, out := filepath.Join(tmp, "src"), filepath.Join(tmp, "out")
	if err := Unpack(ctx, repo, Commit, src); err != nil {
		return "", err
	}
	if err := os.Mkdir(out, 0o755); err != nil {
		return "", err
	}
	if err := build(src, out); err != nil {
		return "", err
	}
	return dir, os.Rename(out, dir)
}

// releaseCache returns the release's directory in the cache of hack/kube.
func releaseCache() (string, error) {
	dir := os.Getenv("WAMP_CACHE")
	if dir == "" {
		user, err := os.UserCacheDir()
		if err != nil {
			return "", fmt.Errorf("no cache directory: set WAMP_CACHE: %w", err)
		}
		dir = filepath.Join(user, "wamp-operator")
	}
	return filepath.Join(dir, "previous", Commit[:7]), nil
}

func lock(path string) (unlock func(), err error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return func() { _ = f.Close() }, nil
}

// Unpack writes the files of a commit to a new directory. In a shallow clone, it first fetches just that commit.
func Unpack(ctx context.Context, repo, commit, dir string) error {
	if run(ctx, repo, "git", "cat-file", "-e", commit+"^{commit}") != nil {
		if err := run(ctx, repo, "git", "fetch", "--quiet", "--depth=1", "origin", commit); err != nil {
			return fmt.Errorf("this clone does not have the commit %s and cannot fetch it: fetch the history with `git fetch --unshallow`: %w", commit, err)
		}
	}
	if err := os.Mkdir(dir, 0o755); err != nil {
		return err
	}
	archive, unpack := exec.CommandContext(ctx, "git", "archive", commit), exec.CommandContext(ctx, "tar", "-x", "-C", dir)
	archive.Dir = repo
	pipe, err := archive.StdoutPipe()
	if err != nil {
		return err
	}
	unpack.Stdin = pipe
	var stderr strings.Builder
	archive.Stderr, unpack.Stderr = &stderr, &stderr
	if err := archive.Start(); err != nil {
		return err
	}
	if err := errors.Join(unpack.Run(), archive.Wait()); err != nil {
		return fmt.Errorf("git archive %s: %w: %s", commit, err, stderr.String())
	}
	return nil
}

func run(ctx context.Context, dir, name string, args ...string) error {
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir = dir
	// Keep the caller's GOFLAGS, so that dependencies shared with the current source come from the build cache.
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOWORK=off", "GOFLAGS=-buildvcs=false "+os.Getenv("GOFLAGS"))
	cmd.Stdout, cmd.Stderr = io.Discard, &stderr
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s %s: %w: %s", name, strings.Join(args, " "), err, stderr.String())
	}
	return nil
}
