package main

import (
	"fmt"
	"os"
	"path/filepath"
)

// Addresses. The veth pair and the nodes are in the range kept for benchmarks (RFC 2544), which
// no real network uses; pods and Services have the ranges that most clusters have.
const (
	hostLink       = "wampkube0"     // the host's end of the veth pair
	hostAddr       = "198.18.0.1/30" // the host's address on the veth pair
	uplinkAddr     = "198.18.0.2"    // the cluster's address on the veth pair
	nodeNet        = "198.18.1.0/24"
	podCIDR        = "10.244.0.0/16"
	serviceCIDR    = "10.96.0.0/16"
	apiServiceAddr = "10.96.0.1" // the API server as pods see it: first address of serviceCIDR
	dnsAddr        = "10.96.0.10"
	domain         = "cluster.local"
	apiPort        = "6443"

	// The IPv6 counterparts, from the range of unique local addresses (RFC 4193).
	hostAddr6       = "fd12:7761:6d70::1/126"
	uplinkAddr6     = "fd12:7761:6d70::2"
	nodeNet6        = "fd12:7761:6d70:1::/64"
	podCIDR6        = "fd12:7761:6d70:2::/64"
	serviceCIDR6    = "fd12:7761:6d70:3::/112"
	apiServiceAddr6 = "fd12:7761:6d70:3::1"

	maxNodes = 9
)

// cgroupTop is the parent of all cgroups that the cluster makes, relative to each hierarchy's root.
const cgroupTop = "wamp-kube"

// pauseImage holds the namespaces of each pod; it is built from hack/images/pause.
const pauseImage = "ghcr.io/wamp-operator/pause:dev"

// layout holds the development cluster's directories and network options. Its methods return the paths of the cluster's
// files.
type layout struct {
	Repo  string // the repository's root
	Cache string // binaries and the run directory

	IPv6First bool // true if IPv6 is the primary address family
	DNS       dnsKind
}

// findLayout looks for the repository upwards from the working directory, and for the cache in
// $WAMP_CACHE, else $XDG_CACHE_HOME/wamp-operator, else ~/.cache/wamp-operator.
func findLayout() (layout, error) {
	cache := os.Getenv("WAMP_CACHE")
	if cache == "" {
		dir, err := os.UserCacheDir()
		if err != nil {
			return layout{}, fmt.Errorf("no cache directory: set WAMP_CACHE: %w", err)
		}
		cache = filepath.Join(dir, "wamp-operator")
	}
	cache, err := filepath.Abs(cache)
	if err != nil {
		return layout{}, err
	}
	l := layout{Cache: cache}
	dir, err := os.Getwd()
	if err != nil {
		return l, err
	}
	for ; ; dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "hack/kube/build")); err == nil {
			l.Repo = dir
			return l, nil
		}
		if dir == "/" {
			return l, fmt.Errorf("run this inside the repository: no hack/kube/build in the working directory or above it")
		}
	}
}

// RunDir returns the directory with all files of the running cluster. `kube down` removes it.
func (l layout) RunDir() string { return filepath.Join(l.Cache, "run") }

func (l layout) path(elem ...string) string {
	return filepath.Join(append([]string{l.RunDir()}, elem...)...)
}

func (l layout) Kubeconfig() string      { return l.path("kubeconfig") }
func (l layout) ControlSocket() string   { return l.path("control.sock") }
func (l layout) Log(name string) string  { return l.path("logs", name+".log") }
func (l layout) Pki(name string) string  { return l.path("pki", name) }
func (l layout) Conf(name string) string { return l.path("conf", name) }

// node is one kubelet with its container runtime. The first one shares the cluster's network
// namespace with the control plane; each further one has a namespace of its own.
type node struct {
	Index int // from 1
	l     layout
}

func nodes(l layout, n int) []node {
	list := make([]node, n)
	for i := range list {
		list[i] = node{Index: i + 1, l: l}
	}
	return list
}

func (n node) Name() string       { return fmt.Sprintf("node%d", n.Index) }
func (n node) Addr() string       { return fmt.Sprintf("198.18.1.%d", n.Index) }
func (n node) PodSubnet() string  { return fmt.Sprintf("10.244.%d.0/24", n.Index) }
func (n node) Addr6() string      { return fmt.Sprintf("fd12:7761:6d70:1::%d", n.Index) }
func (n node) PodSubnet6() string { return fmt.Sprintf("fd12:7761:6d70:2:%d::/80", n.Index) }
func (n node) Dir() string        { return n.l.path(n.Name()) }
func (n node) Containerd() string { return filepath.Join(n.Dir(), "containerd.sock") }

// NetNS is the node's own network namespace, or "" for the first node. It is a path inside the
// cluster's mount namespace.
func (n node) NetNS() string {
	if n.Index == 1 {
		return ""
	}
	return "/run/netns/" + n.Name()
}

// Cgroup is the kubelet's cgroup root in cgroupfs form.
func (n node) Cgroup() string { return "/" + cgroupTop + "/" + n.Name() }

// component returns the name of a program's component on this node, such as "kubelet@node2". The first node adds no suffix,
// so that a single-node cluster has plain names.
func (n node) component(program string) string {
	if n.Index == 1 {
		return program
	}
	return program + "@" + n.Name()
}
