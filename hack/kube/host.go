package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
)

// hostPrograms lists the programs that must be installed on the host, with their Debian packages. runc is not built from
// source like the other Go programs, because it needs a C compiler.
var hostPrograms = []struct{ program, pkg string }{
	{"runc", "runc"},
	{"nft", "nftables"},
	{"ip", "iproute2"},
	{"nsenter", "util-linux"},
	{"mount", "mount"},
}

// errUnsupportedHost causes exit status 3, from which `make demo` learns that this machine cannot run a cluster.
var errUnsupportedHost = errors.New("this machine cannot run the development cluster")

// prepareHost checks that this machine can run a cluster, and installs what is missing.
func prepareHost(l layout) error {
	// The path becomes part of URLs, mount options, configuration files and the lines that `kube env` prints.
	if i := strings.IndexAny(l.Cache, " \t\n'\"\\,:;&|<>()$`"); i >= 0 {
		return fmt.Errorf("cache directory %s contains %q: set WAMP_CACHE to a directory with a plain name", l.Cache, l.Cache[i])
	}
	if err := trySandbox(); err != nil {
		return err
	}
	// The path of a Unix socket is limited to 107 bytes, and the kubelet creates sockets deep below the run directory.
	if n := len(l.RunDir()); n > 60 {
		return fmt.Errorf("run directory %s has %d characters; sockets below it need it to have at most 60: set WAMP_CACHE to a shorter directory", l.RunDir(), n)
	}
	var packages []string
	for _, p := range hostPrograms {
		if _, err := exec.LookPath(p.program); err != nil {
			packages = append(packages, p.pkg)
		}
	}
	if len(packages) == 0 {
		return nil
	}
	install := exec.Command(filepath.Join(l.Repo, "hack/apt-install"), packages...)
	install.Stdout, install.Stderr = progress, os.Stderr
	if err := install.Run(); err != nil {
		return fmt.Errorf("installing %s: %w", strings.Join(packages, " "), err)
	}
	return nil
}

// snapshotter returns the containerd snapshotter to use for images in dir. It is "native" if dir is itself on overlayfs, as
// is common in containers, because overlays do not nest.
func snapshotter(dir string) string {
	const overlayMagic = 0x794c7630
	var fs syscall.Statfs_t
	if err := syscall.Statfs(dir, &fs); err == nil && fs.Type == overlayMagic {
		return "native"
	}
	return "overlayfs"
}

// hostPID translates a PID in the cluster's PID namespace (the argument inside) to the host's namespace. sandbox is the host
// PID of the cluster's init process. It returns 0 if there is no such process.
func hostPID(sandbox, inside int) int {
	dirs, err := filepath.Glob("/proc/[0-9]*")
	if err != nil {
		return 0
	}
	for _, dir := range dirs {
		pid, _ := strconv.Atoi(filepath.Base(dir))
		// NSpid lists the process's ID in each nested PID namespace: the host's, the cluster's and, for a container, the
		// pod's.
		ids := statusField(pid, "NSpid:")
		if len(ids) > 1 && ids[1] == strconv.Itoa(inside) && isDescendant(pid, sandbox) {
			return pid
		}
	}
	return 0
}

func isDescendant(pid, ancestor int) bool {
	for pid > 1 && pid != ancestor {
		parent := statusField(pid, "PPid:")
		if len(parent) == 0 {
			return false
		}
		pid, _ = strconv.Atoi(parent[0])
	}
	return pid == ancestor
}

// statusField returns the words after name in the process's status file (proc(5)).
func statusField(pid int, name string) []string {
	data, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return nil
	}
	for line := range strings.Lines(string(data)) {
		if rest, ok := strings.CutPrefix(line, name); ok {
			return strings.Fields(rest)
		}
	}
	return nil
}
