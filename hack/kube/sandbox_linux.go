package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
)

// The whole cluster runs in its own PID, mount and network namespaces, called the sandbox. They contain all its processes,
// mounts and network settings, and end when their init process does. So `kube down` only has to kill that process, whatever
// state the cluster is in.

// spawnSandbox starts an init process in new namespaces, and returns its PID. The process blocks until the caller has
// connected the host's network to it and calls release. It exits if the caller exits first.
func spawnSandbox(l layout) (pid int, release func() error, err error) {
	log, err := os.OpenFile(l.Log("supervisor"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return 0, nil, err
	}
	defer func() { _ = log.Close() }()
	r, w, err := os.Pipe()
	if err != nil {
		return 0, nil, err
	}
	defer func() { _ = r.Close() }()
	cmd := exec.Command(l.path("kube"), sandboxCommand, l.RunDir())
	cmd.Dir = l.RunDir()
	cmd.Stdout, cmd.Stderr = log, log
	cmd.ExtraFiles = []*os.File{r}
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Setsid:     true,
		Cloneflags: sandboxNamespaces,
	}
	if err := cmd.Start(); err != nil {
		_ = w.Close()
		return 0, nil, fmt.Errorf("making namespaces (this needs root and CAP_SYS_ADMIN): %w", err)
	}
	release = func() error {
		defer func() { _ = w.Close() }()
		_, err := w.Write([]byte{1})
		return err
	}
	return cmd.Process.Pid, release, nil
}

const sandboxNamespaces = syscall.CLONE_NEWPID | syscall.CLONE_NEWNS | syscall.CLONE_NEWNET

// trySandbox returns an error if namespaces cannot be made, as in most containers.
func trySandbox() error {
	cmd := exec.Command("true")
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: sandboxNamespaces}
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("making namespaces (this needs root and CAP_SYS_ADMIN): %w", err)
	}
	return nil
}

func interruptedWithParent() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Pdeathsig: syscall.SIGINT}
}

// sandboxInit runs as PID 1 of the cluster's namespaces. It prepares the mounts, starts the supervisor and reaps orphaned
// processes.
func sandboxInit(l layout) error {
	if os.Getpid() != 1 {
		return fmt.Errorf("%s is started by kube-up, not by hand", sandboxCommand)
	}
	if err := isolateMounts(l); err != nil {
		return err
	}
	if n, err := os.NewFile(3, "release").Read(make([]byte, 1)); n != 1 {
		return fmt.Errorf("kube-up ended before the sandbox was set up: %w", err)
	}
	cmd := exec.Command("/proc/self/exe", superviseCommand, l.RunDir())
	cmd.Dir = l.RunDir()
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	if err := cmd.Start(); err != nil {
		return err
	}
	for {
		var status syscall.WaitStatus
		pid, err := syscall.Wait4(-1, &status, 0, nil)
		if err == syscall.EINTR {
			continue
		}
		if err != nil {
			return fmt.Errorf("waiting for children: %w", err)
		}
		if pid == cmd.Process.Pid {
			return fmt.Errorf("the supervisor ended: %v", status)
		}
	}
}

// hiddenDirs lists the host directories that Kubernetes writes to regardless of its configuration. The cluster sees empty
// directories instead.
var hiddenDirs = []string{"/run", "/var"}

// kubeletTunables maps the machine-wide sysctls that a kubelet enforces to their required values. Files with these values
// are mounted over /proc/sys, so the kubelet leaves the host's settings unchanged.
var kubeletTunables = map[string]string{
	"vm/overcommit_memory":      "1",
	"vm/panic_on_oom":           "0",
	"kernel/panic":              "10",
	"kernel/panic_on_oops":      "1",
	"kernel/keys/root_maxkeys":  "1000000",
	"kernel/keys/root_maxbytes": "25000000",
}

func isolateMounts(l layout) error {
	// Make mounts private first, so that none propagates to the host. Then share them within this namespace, so that mount
	// propagation works for pods.
	if err := mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, ""); err != nil {
		return err
	}
	if err := mount("", "/", "", syscall.MS_REC|syscall.MS_SHARED, ""); err != nil {
		return err
	}
	if err := mount("proc", "/proc", "proc", 0, ""); err != nil {
		return err
	}
	if err := hide(l.Cache); err != nil {
		return err
	}
	if err := os.Symlink("/run", "/var/run"); err != nil {
		return err
	}
	for _, dir := range []string{"/run/netns", "/run/lock", "/var/lib", "/var/log", "/var/tmp"} {
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return err
		}
	}
	for name, value := range kubeletTunables {
		target := "/proc/sys/" + name
		if _, err := os.Stat(target); err != nil {
			continue
		}
		file := "/run/tunables/" + name
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(file, []byte(value), 0o644); err != nil {
			return err
		}
		if err := mount(file, target, "", syscall.MS_BIND, ""); err != nil {
			return err
		}
	}
	return nil
}

// hide mounts an empty tmpfs over each of hiddenDirs. Directories in keep stay visible through bind mounts.
func hide(keep ...string) error {
	opened := map[string]*os.File{}
	for _, dir := range keep {
		f, err := os.Open(dir)
		if err != nil {
			return err
		}
		defer func() { _ = f.Close() }()
		opened[dir] = f
	}
	for _, dir := range hiddenDirs {
		if err := mount("tmpfs", dir, "tmpfs", syscall.MS_NOSUID|syscall.MS_NODEV, "mode=755"); err != nil {
			return err
		}
		for kept, f := range opened {
			if !strings.HasPrefix(kept, dir+"/") {
				continue
			}
			if err := os.MkdirAll(kept, 0o755); err != nil {
				return err
			}
			if err := mount(fmt.Sprintf("/proc/self/fd/%d", f.Fd()), kept, "", syscall.MS_BIND, ""); err != nil {
				return err
			}
		}
	}
	return nil
}

func mount(source, target, fstype string, flags uintptr, data string) error {
	if err := syscall.Mount(source, target, fstype, flags, data); err != nil {
		return fmt.Errorf("mounting %s on %s: %w", source, target, err)
	}
	return nil
}
