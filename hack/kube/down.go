package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// down ends the cluster and removes everything that belongs to it, whatever state it is in.
func down(l layout) error {
	if os.Geteuid() != 0 {
		return errors.New("run this as root: the cluster was started so")
	}
	unlock, err := lockFile(filepath.Join(l.Cache, "cluster.lock"), "another kube-up or kube-down to finish")
	if err != nil {
		return err
	}
	defer unlock()
	return remove(l)
}

// mountEscapes escapes a path as /proc/self/mountinfo does.
var mountEscapes = strings.NewReplacer(" ", `\040`, "\t", `\011`, "\n", `\012`, `\`, `\134`)

// remove stops the cluster and deletes its network link, cgroups and files. It succeeds if there is no cluster. The caller
// must hold cluster.lock.
func remove(l layout) error {
	if pid := sandboxPID(l); pid != 0 {
		logProgress("ending the sandbox, process %d", pid)
		// Killing PID 1 of a namespace kills all its other processes before PID 1 disappears. The kernel then releases the
		// mounts and the network.
		if err := syscall.Kill(pid, syscall.SIGKILL); err != nil && !errors.Is(err, syscall.ESRCH) {
			return err
		}
		for end := time.Now().Add(30 * time.Second); startTime(pid) != ""; time.Sleep(20 * time.Millisecond) {
			if time.Now().After(end) {
				return fmt.Errorf("process %d does not end: one of its children hangs in the kernel; try again in a while", pid)
			}
		}
	}
	// The veth pair and the cgroups have machine-wide names, so they may belong to a cluster with another run directory.
	if owner, exists := linkOwner(); exists && owner != l.RunDir() {
		logProgress("a cluster whose files are in %s is running: it stays", owner)
	} else {
		if err := removeLink(); err != nil {
			return err
		}
		if err := removeCgroups(); err != nil {
			return fmt.Errorf("cgroups are left: %w", err)
		}
	}
	if err := checkNoMounts(l.RunDir()); err != nil {
		return err
	}
	return os.RemoveAll(l.RunDir())
}

// checkNoMounts returns an error if something is mounted at or below dir. Removing dir would delete what is mounted.
func checkNoMounts(dir string) error {
	// mountinfo lists resolved paths. Resolve only the parent: if dir itself is a symbolic link, removing it does not follow
	// the link.
	parent, err := filepath.EvalSymlinks(filepath.Dir(dir))
	if err != nil {
		return err
	}
	prefix := mountEscapes.Replace(filepath.Join(parent, filepath.Base(dir))) + "/"
	mounts, err := os.ReadFile("/proc/self/mountinfo")
	if err != nil {
		return err
	}
	for line := range strings.Lines(string(mounts)) {
		if fields := strings.Fields(line); len(fields) > 4 && strings.HasPrefix(fields[4]+"/", prefix) {
			return fmt.Errorf("%s is a mount: unmount it, then try again", fields[4])
		}
	}
	return nil
}

// removeLink deletes the veth pair between the host and the cluster. The kernel would delete it with the cluster's network
// namespace, but possibly only after a delay.
func removeLink() error {
	if _, exists := linkOwner(); !exists {
		return nil
	}
	err := run("ip", "link", "del", hostLink)
	if _, exists := linkOwner(); !exists {
		return nil // deleted, by the command or by the kernel
	}
	return err
}
