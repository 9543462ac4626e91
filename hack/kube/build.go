package main

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
)

// buildGroup is one Go module below hack/kube/build and the programs built from it. The modules are separate because they require
// conflicting versions of dependencies.
type buildGroup struct {
	Dir     string
	Module  string // the required module whose version the programs get
	Bins    map[string]string
	Tags    string
	LDFlags string // may contain {version}, {kube.major} and {kube.minor}
	// NoInlining is true if the programs are compiled without inlining. That shortens the build of programs whose speed
	// hardly matters.
	NoInlining bool
	// NormalPriority is true if the build runs at normal CPU priority instead of a lower one, because some tests wait for it while
	// other tests use the CPU.
	NormalPriority bool
}

var buildGroups = []buildGroup{
	{Dir: "kubernetes", Module: "k8s.io/kubernetes",
		LDFlags: setVar("k8s.io/component-base/version", "gitVersion={version}", "gitMajor={kube.major}", "gitMinor={kube.minor}", "gitTreeState=clean"),
		Bins: map[string]string{
			"kube-apiserver":          "k8s.io/kubernetes/cmd/kube-apiserver",
			"kube-controller-manager": "k8s.io/kubernetes/cmd/kube-controller-manager",
			"kube-scheduler":          "k8s.io/kubernetes/cmd/kube-scheduler",
			"kube-proxy":              "k8s.io/kubernetes/cmd/kube-proxy",
			"kubelet":                 "k8s.io/kubernetes/cmd/kubelet",
			"kubectl":                 "k8s.io/kubernetes/cmd/kubectl",
		}},
	{Dir: "etcd", Module: "go.etcd.io/etcd/server/v3", NoInlining: true, NormalPriority: true,
		Bins: map[string]string{"etcd": "go.etcd.io/etcd/server/v3"}},
	{Dir: "containerd", Module: "github.com/containerd/containerd/v2", NoInlining: true, Tags: "no_btrfs,no_devmapper,no_zfs,no_rdt,no_tracing,nri_no_wasm",
		LDFlags: setVar("github.com/containerd/containerd/v2/version", "Version={version}"),
		Bins: map[string]string{
			"containerd":              "github.com/containerd/containerd/v2/cmd/containerd",
			"containerd-shim-runc-v2": "github.com/containerd/containerd/v2/cmd/containerd-shim-runc-v2",
			"ctr":                     "github.com/containerd/containerd/v2/cmd/ctr",
		}},
	{Dir: "coredns", Module: "github.com/coredns/coredns", NoInlining: true, Bins: map[string]string{"coredns": "."}},
	{Dir: "helm", Module: "helm.sh/helm/v4",
		LDFlags: setVar("helm.sh/helm/v4/internal/version", "version={version}"),
		Bins:    map[string]string{"helm": "helm.sh/helm/v4/cmd/helm"}},
	{Dir: "cni", Module: "github.com/containernetworking/plugins", NoInlining: true,
		Bins: map[string]string{
			"ptp":        "github.com/containernetworking/plugins/plugins/main/ptp",
			"host-local": "github.com/containernetworking/plugins/plugins/ipam/host-local",
			"portmap":    "github.com/containernetworking/plugins/plugins/meta/portmap",
		}},
}

func setVar(pkg string, assignments ...string) string {
	var b strings.Builder
	for _, a := range assignments {
		b.WriteString(" -X " + pkg + "." + a)
	}
	return b.String()
}

// envtestBins are the programs that controller-runtime's envtest looks for.
var envtestBins = []string{"etcd", "kube-apiserver", "kubectl"}

func allBins() []string {
	var names []string
	for _, g := range buildGroups {
		names = append(names, sortedKeys(g.Bins)...)
	}
	return names
}

// binDir returns the directory for programs that are built from source. Its name is a digest of the build inputs, so a new
// version goes to a new directory, and a running cluster keeps its binaries.
func (l layout) binDir() (string, error) {
	h := sha256.New()
	for _, g := range buildGroups {
		for _, name := range []string{"go.mod", "go.sum", "main.go"} {
			data, err := os.ReadFile(filepath.Join(l.Repo, "hack/kube/build", g.Dir, name))
			if err != nil && !errors.Is(err, os.ErrNotExist) {
				return "", err
			}
			h.Write(data)
		}
		_, _ = fmt.Fprint(h, g.Tags, g.LDFlags, sortedKeys(g.Bins), runtime.Version(), runtime.GOARCH)
	}
	return filepath.Join(l.Cache, "kube", hex.EncodeToString(h.Sum(nil))[:12]), nil
}

// moduleSource builds programs from the Go modules below hack/kube/build, at the versions pinned there.
type moduleSource struct {
	layout layout
	dir    string
	// versions maps each program's name to its pinned version.
	versions map[string]string
}

func newModuleSource(l layout) (*moduleSource, error) {
	dir, err := l.binDir()
	if err != nil {
		return nil, err
	}
	m := &moduleSource{layout: l, dir: dir, versions: map[string]string{}}
	for _, g := range buildGroups {
		version, err := g.version(filepath.Join(l.Repo, "hack/kube/build", g.Dir))
		if err != nil {
			return nil, err
		}
		for name := range g.Bins {
			m.versions[name] = version
		}
	}
	return m, nil
}

func (m *moduleSource) name() string                     { return "modules" }
func (m *moduleSource) offers(missing []string) []string { return missing }
func (m *moduleSource) path(name string) string          { return filepath.Join(m.dir, name) }
func (m *moduleSource) version(name string) string       { return m.versions[name] }

func (m *moduleSource) fetch(names []string) error {
	if err := os.MkdirAll(m.dir, 0o755); err != nil {
		return err
	}
	unlock, err := lockFile(filepath.Join(m.layout.Cache, "kube", "lock"), "another build to finish")
	if err != nil {
		return err
	}
	defer unlock()

	// Remove the temporary directories that interrupted builds have left.
	stale, err := filepath.Glob(filepath.Join(m.dir, "tmp-*"))
	if err != nil {
		return err
	}
	for _, d := range stale {
		if err := os.RemoveAll(d); err != nil {
			return err
		}
	}

	for _, g := range buildGroups {
		var missing []string
		for _, name := range sortedKeys(g.Bins) {
			if slices.Contains(names, name) && !isFile(m.path(name)) {
				missing = append(missing, name)
			}
		}
		if len(missing) == 0 {
			continue
		}
		if err := g.build(m.layout, m.dir, missing); err != nil {
			return fmt.Errorf("building %s: %w", strings.Join(missing, ", "), err)
		}
	}
	return nil
}

func (g buildGroup) build(l layout, dir string, names []string) error {
	src := filepath.Join(l.Repo, "hack/kube/build", g.Dir)
	version, err := g.version(src)
	if err != nil {
		return err
	}
	tmp, err := os.MkdirTemp(dir, "tmp-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(tmp) }()

	kube, err := buildGroups[0].version(filepath.Join(l.Repo, "hack/kube/build", buildGroups[0].Dir))
	if err != nil {
		return err
	}
	parts := strings.SplitN(strings.TrimPrefix(kube, "v"), ".", 3)
	ldflags := "-s -w" + strings.NewReplacer("{version}", version, "{kube.major}", parts[0], "{kube.minor}", parts[1]).Replace(g.LDFlags)
	args := []string{"build", "-v", "-trimpath", "-gcflags=all=-dwarf=false", "-ldflags=" + ldflags, "-tags=" + g.Tags}
	if g.NoInlining {
		// The last flag that matches a package applies, so the standard library still comes from make's build cache.
		args = append(args, "-gcflags=all=-l -dwarf=false", "-gcflags=std=-dwarf=false")
	}
	// Run a single go build for the group, so that shared packages are compiled once.
	out := tmp + string(filepath.Separator)
	if len(names) == 1 {
		out = filepath.Join(tmp, names[0])
	}
	args = append(args, "-o", out)
	for _, name := range names {
		args = append(args, g.Bins[name])
	}
	logProgress("building %s %s: %s", g.Dir, version, strings.Join(names, " "))
	if err := g.runBuild(src, args); err != nil {
		return err
	}
	for _, name := range names {
		if err := os.Rename(filepath.Join(tmp, name), filepath.Join(dir, name)); err != nil {
			return err
		}
	}
	return nil
}

// runBuild runs go with args in src, and prints its progress every half minute. It counts the package names that `go build -v`
// prints, and keeps other output for the error message.
func (g buildGroup) runBuild(src string, args []string) error {
	start := time.Now()
	// Catch interrupts, so that go can remove its temporary directory and the caller can remove unfinished programs.
	ctx, stopNotify := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stopNotify()
	// A build uses all CPUs for minutes, so let other work on the machine take priority.
	niceness := "10"
	if g.NormalPriority {
		niceness = "0"
	}
	cmd := exec.CommandContext(ctx, "nice", append([]string{"-n", niceness, "go"}, args...)...)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.Dir = src
	// GOGC trades the compiler's memory for processor time.
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOWORK=off", "GOFLAGS=-buildvcs=false", "GOGC=400")
	stderr, err := cmd.StderrPipe()
	if err != nil {
		return err
	}
	// The compiler must stop if this process is killed. Linux ties the parent-death signal to the thread that started the
	// child, so keep that thread alive.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	cmd.SysProcAttr = interruptedWithParent()
	if err := cmd.Start(); err != nil {
		return err
	}

	var packages, downloads atomic.Int64
	stop := make(chan struct{})
	go func() {
		tick := time.NewTicker(30 * time.Second)
		defer tick.Stop()
		for {
			select {
			case <-stop:
				return
			case <-tick.C:
				logProgress("  compiling %s: %d packages compiled, %d modules fetched", g.Dir, packages.Load(), downloads.Load())
			}
		}
	}()
	var problems bytes.Buffer
	packageLine := regexp.MustCompile(`^[\w.~/-]+$`)
	lines := bufio.NewScanner(stderr)
	for lines.Scan() {
		switch line := lines.Text(); {
		case strings.HasPrefix(line, "go: downloading "):
			downloads.Add(1)
		case packageLine.MatchString(line):
			packages.Add(1)
		default:
			fmt.Fprintln(&problems, line)
		}
	}
	err = cmd.Wait()
	close(stop)
	if ctx.Err() != nil {
		return errors.New("interrupted")
	}
	if err != nil {
		return fmt.Errorf("go %s: %w\n%s", strings.Join(args, " "), err, problems.String())
	}
	logProgress("  %s: done in %.0f s", g.Dir, time.Since(start).Seconds())
	return nil
}

// version reads the version of the group's module from its go.mod.
func (g buildGroup) version(src string) (string, error) {
	data, err := os.ReadFile(filepath.Join(src, "go.mod"))
	if err != nil {
		return "", err
	}
	m := regexp.MustCompile(`(?m)^(?:require)?\s+` + regexp.QuoteMeta(g.Module) + ` (v\S+)`).FindSubmatch(data)
	if m == nil {
		return "", fmt.Errorf("%s/go.mod does not require %s", src, g.Module)
	}
	return string(m[1]), nil
}

// lockFile locks the file at path exclusively. If the lock is held, it prints "waiting for" and waitingFor, and blocks.
func lockFile(path, waitingFor string) (unlock func(), err error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return nil, err
	}
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}
	if syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) != nil {
		logProgress("waiting for %s", waitingFor)
		if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX); err != nil {
			_ = f.Close()
			return nil, fmt.Errorf("locking %s: %w", path, err)
		}
	}
	return func() { _ = f.Close() }, nil
}
