package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// oldestCondaKubernetes is the oldest release of Kubernetes that tests and demonstration accept from conda-forge.
const oldestCondaKubernetes = "1.34"

// oldestCondaCoreDNS is the oldest release of CoreDNS that the demonstration accepts from conda-forge.
const oldestCondaCoreDNS = "1.8.4"

// condaTimeout bounds the installation, which takes seconds with a good network.
const condaTimeout = 5 * time.Minute

// condaSource installs programs from conda-forge with micromamba, at the newest versions that do not exceed the pinned ones.
//
// It never installs etcd: conda-forge has 3.4.16, with which the API server does not use progress requests on watches as it
// does in production. Nor does it install the CNI plugins, which lack nftables support there.
type condaSource struct {
	// title names the programs in messages.
	title    string
	programs []string
	prefix   string
	packages []string
}

// newCondaKubernetes returns a source that installs Kubernetes and Helm from conda-forge.
func newCondaKubernetes(l layout, kubeVersion, helmVersion string) *condaSource {
	kube := strings.TrimPrefix(kubeVersion, "v")
	helm := strings.TrimPrefix(helmVersion, "v")
	helmMajor, _, _ := strings.Cut(helm, ".")
	kubeRange := ">=" + oldestCondaKubernetes + ",<=" + kube
	return &condaSource{
		title:    "Kubernetes and Helm",
		programs: []string{"helm", "kube-apiserver", "kube-controller-manager", "kube-proxy", "kube-scheduler", "kubectl", "kubelet"},
		prefix:   filepath.Join(l.Cache, "conda", "kubernetes-"+kube+"-helm-"+helm),
		packages: []string{"kubernetes-server" + kubeRange, "kubernetes-client" + kubeRange, "kubernetes-helm>=" + helmMajor + ",<=" + helm},
	}
}

// newCondaCoreDNS returns a source that installs CoreDNS from conda-forge. It uses a separate conda environment, so that
// Kubernetes can be installed on platforms without a CoreDNS package.
func newCondaCoreDNS(l layout, version string) *condaSource {
	version = strings.TrimPrefix(version, "v")
	return &condaSource{
		title:    "CoreDNS",
		programs: []string{"coredns"},
		prefix:   filepath.Join(l.Cache, "conda", "coredns-"+version),
		packages: []string{"coredns>=" + oldestCondaCoreDNS + ",<=" + version},
	}
}

func (c *condaSource) name() string { return "conda-forge" }

func (c *condaSource) offers(missing []string) []string {
	return slices.DeleteFunc(slices.Clone(missing), func(name string) bool { return !slices.Contains(c.programs, name) })
}

// marker is the file that exists once the installation is complete. A conda environment has its own path
// written into its files, so it cannot be made elsewhere and renamed.
func (c *condaSource) marker() string { return filepath.Join(c.prefix, "complete") }

func (c *condaSource) path(name string) string {
	if !slices.Contains(c.programs, name) || !isFile(c.marker()) {
		return ""
	}
	return filepath.Join(c.prefix, "bin", name)
}

func (c *condaSource) version(name string) string { return reportedVersion(name, c.path(name)) }

func (c *condaSource) fetch([]string) error {
	micromamba, err := exec.LookPath("micromamba")
	if err != nil {
		return err
	}
	unlock, err := lockFile(c.prefix+".lock", "another installation from conda-forge to finish")
	if err != nil {
		return err
	}
	defer unlock()
	if isFile(c.marker()) {
		return nil
	}
	if err := os.RemoveAll(c.prefix); err != nil {
		return err
	}
	logProgress("installing %s from conda-forge", c.title)
	ctx, cancel := context.WithTimeout(context.Background(), condaTimeout)
	defer cancel()
	args := []string{"create", "--yes", "--quiet", "--prefix", c.prefix, "--override-channels", "--channel", "conda-forge"}
	out, err := exec.CommandContext(ctx, micromamba, append(args, c.packages...)...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("micromamba create: %w\n%s", err, strings.TrimSpace(string(out)))
	}
	return os.WriteFile(c.marker(), nil, 0o644)
}
