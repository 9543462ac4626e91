package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// killNode simulates a power failure of any node but the first. It cuts the node's network and then kills its processes, so
// that peers receive no FIN or RST. The node stays down until startNode.
func killNode(l layout, name string) error {
	n, programs, err := workerNode(l, name)
	if err != nil {
		return err
	}
	at := time.Now()
	if err := setNodeLink(l, n, "down"); err != nil {
		return err
	}
	for _, program := range programs {
		if err := stopComponent(l, program, true); err != nil {
			return err
		}
	}
	killed := map[int]bool{}
	for end := at.Add(stopGrace); ; time.Sleep(20 * time.Millisecond) {
		pids, err := processesOf(n)
		if err != nil {
			return err
		}
		if len(pids) == 0 {
			break
		}
		if time.Now().After(end) {
			return fmt.Errorf("processes %v of %s do not end", pids, name)
		}
		for _, pid := range pids {
			if err := syscall.Kill(pid, syscall.SIGKILL); err != nil && !errors.Is(err, syscall.ESRCH) {
				return fmt.Errorf("killing process %d of %s: %w", pid, name, err)
			}
			killed[pid] = true
		}
	}
	fmt.Printf("cut %s off at %s, and killed %s and %d processes of pods\n", name, at.Format(time.RFC3339Nano), strings.Join(programs, ", "), len(killed))
	return nil
}

// startNode reverses killNode: it reconnects the node's network and starts its components.
func startNode(l layout, name string) error {
	n, programs, err := workerNode(l, name)
	if err != nil {
		return err
	}
	if err := setNodeLink(l, n, "up"); err != nil {
		return err
	}
	for _, program := range programs {
		if err := startComponent(l, program, bootTimeout); err != nil {
			return err
		}
	}
	return nil
}

// workerNode returns the named node and its components, in startup order. It refuses the first node, which shares its
// network with the control plane.
func workerNode(l layout, name string) (node, []string, error) {
	c, err := readCluster(l)
	if err != nil {
		return node{}, nil, err
	}
	list := nodes(l, c.Nodes)
	if name == list[0].Name() {
		return node{}, nil, fmt.Errorf("%s shares its network with the control plane: take a further node, NODES=2 has one", name)
	}
	for _, n := range list[1:] {
		if n.Name() == name {
			programs := []string{n.component("containerd"), n.component("kubelet"), n.component("kube-proxy")}
			if c.DNS == dnsNodeLocal {
				programs = slices.Insert(programs, 0, n.component("node-cache")) // pods need DNS as soon as they start
			}
			return n, programs, nil
		}
	}
	return node{}, nil, fmt.Errorf("no node %q: the cluster has %d", name, c.Nodes)
}

// setNodeLink sets the bridge side of a node's veth pair to state, which is "up" or "down".
func setNodeLink(l layout, n node, state string) error {
	pid := sandboxPID(l)
	if pid == 0 {
		return errNoCluster
	}
	return run("nsenter", fmt.Sprintf("--net=/proc/%d/ns/net", pid), "--", "ip", "link", "set", n.Name(), state)
}

// processesOf returns the host PIDs of all processes in a node's pods, and of their containerd shims.
func processesOf(n node) ([]int, error) {
	all := map[int]bool{}
	tops, err := filepath.Glob(filepath.Join(cgroupRoot, "*", n.Cgroup()))
	if err != nil {
		return nil, err
	}
	for _, top := range append(tops, filepath.Join(cgroupRoot, n.Cgroup())) {
		_ = filepath.WalkDir(top, func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.Name() != "cgroup.procs" {
				return nil // cgroups may disappear during the walk
			}
			list, _ := os.ReadFile(path)
			for field := range strings.FieldsSeq(string(list)) {
				if pid, err := strconv.Atoi(field); err == nil {
					all[pid] = true
				}
			}
			return nil
		})
	}
	dirs, err := filepath.Glob("/proc/[0-9]*")
	if err != nil {
		return nil, err
	}
	for _, dir := range dirs {
		line, _ := os.ReadFile(filepath.Join(dir, "cmdline"))
		if words := strings.Split(string(line), "\x00"); filepath.Base(words[0]) == "containerd-shim-runc-v2" && strings.Contains(string(line), "\x00"+n.Containerd()+"\x00") {
			pid, _ := strconv.Atoi(filepath.Base(dir))
			all[pid] = true
		}
	}
	var alive []int
	for pid := range all {
		if startTime(pid) != "" { // skip zombies
			alive = append(alive, pid)
		}
	}
	return alive, nil
}
