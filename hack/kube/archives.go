package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"
)

// platform is the OS and architecture, as written in the file names of release archives.
const platform = runtime.GOOS + "-" + runtime.GOARCH

// archiveSource downloads the official release archives of envtest (etcd, kube-apiserver and kubectl) and Helm. It verifies
// each against its published checksum, as setup-envtest does.
type archiveSource struct {
	// envtestIndex is the URL of envtest's release index, and helmSite the base URL of Helm's archives.
	envtestIndex, helmSite string
	// kubeMinor is a Kubernetes version such as v1.36. envtest is not built for every patch release, so the newest available
	// patch is used.
	kubeMinor   string
	helmVersion string
	// stallTimeout is how long a download may make no progress.
	stallTimeout time.Duration
	dir          string
}

func newArchiveSource(l layout, kubeVersion, helmVersion string) *archiveSource {
	return &archiveSource{
		envtestIndex: "https://raw.githubusercontent.com/kubernetes-sigs/controller-tools/HEAD/envtest-releases.yaml",
		helmSite:     "https://get.helm.sh",
		kubeMinor:    strings.TrimSuffix(kubeVersion, path.Ext(kubeVersion)),
		helmVersion:  helmVersion,
		stallTimeout: 5 * time.Second,
		dir:          filepath.Join(l.Cache, "archives"),
	}
}

func (a *archiveSource) name() string { return "archives" }

// offers returns the missing programs that the archives can supply. It omits etcd if kube-apiserver has been found
// elsewhere: etcd builds in under a minute, and a machine that uses conda-forge may be unable to reach other hosts.
func (a *archiveSource) offers(missing []string) []string {
	return slices.DeleteFunc(slices.Clone(missing), func(name string) bool {
		return a.path(name) == "" || name == "etcd" && !slices.Contains(missing, "kube-apiserver")
	})
}

func (a *archiveSource) path(name string) string {
	switch {
	case slices.Contains(envtestBins, name):
		return filepath.Join(a.dir, "envtest-"+a.kubeMinor+"-"+platform, name)
	case name == "helm":
		return filepath.Join(a.dir, "helm-"+a.helmVersion+"-"+platform, name)
	}
	return ""
}

func (a *archiveSource) version(name string) string { return reportedVersion(name, a.path(name)) }

func (a *archiveSource) fetch(names []string) error {
	if slices.ContainsFunc(names, func(name string) bool { return slices.Contains(envtestBins, name) }) {
		if err := a.fetchEnvtest(); err != nil {
			return err
		}
	}
	if slices.Contains(names, "helm") {
		return a.fetchHelm()
	}
	return nil
}

// envtestArchive is an entry of envtest's index.
type envtestArchive struct {
	SHA512 string `yaml:"hash"`
	URL    string `yaml:"selfLink"`
}

func (a *archiveSource) fetchEnvtest() error {
	content, err := a.download(a.envtestIndex)
	if err != nil {
		return err
	}
	var index struct {
		Releases map[string]map[string]envtestArchive `yaml:"releases"`
	}
	if err := yaml.Unmarshal(content, &index); err != nil {
		return fmt.Errorf("reading %s: %w", a.envtestIndex, err)
	}
	var newest envtestArchive
	newestPatch := -1
	for version, archives := range index.Releases {
		// Atoi fails for other minor releases and for suffixes such as -rc.1, so those versions are skipped.
		patch, err := strconv.Atoi(strings.TrimPrefix(version, a.kubeMinor+"."))
		archive, built := archives["envtest-"+version+"-"+platform+".tar.gz"]
		if err == nil && built && patch > newestPatch {
			newest = archive
			newestPatch = patch
		}
	}
	if newestPatch < 0 {
		return fmt.Errorf("%s lists no archive of %s for %s", a.envtestIndex, a.kubeMinor, platform)
	}
	return a.install(newest.URL, sha512.New(), newest.SHA512, envtestBins)
}

func (a *archiveSource) fetchHelm() error {
	url := a.helmSite + "/helm-" + a.helmVersion + "-" + platform + ".tar.gz"
	line, err := a.download(url + ".sha256sum")
	if err != nil {
		return err
	}
	checksum, _, _ := strings.Cut(strings.TrimSpace(string(line)), " ")
	return a.install(url, sha256.New(), checksum, []string{"helm"})
}

// install downloads an archive, verifies it, and unpacks the named programs into the cache.
func (a *archiveSource) install(url string, digest hash.Hash, checksum string, names []string) error {
	logProgress("downloading %s", url)
	archive, err := a.download(url)
	if err != nil {
		return err
	}
	digest.Write(archive)
	if got := hex.EncodeToString(digest.Sum(nil)); got != checksum {
		return fmt.Errorf("checksum mismatch for %s: got %s, published is %s", url, got, checksum)
	}
	if err := a.unpack(archive, names); err != nil {
		return fmt.Errorf("unpacking %s: %w", url, err)
	}
	return nil
}

// unpack extracts the named programs from a .tar.gz into the cache. It matches files by base name, in any folder of the
// archive.
func (a *archiveSource) unpack(archive []byte, names []string) error {
	unzipped, err := gzip.NewReader(bytes.NewReader(archive))
	if err != nil {
		return err
	}
	files := tar.NewReader(unzipped)
	missing := slices.Clone(names)
	for len(missing) > 0 {
		header, err := files.Next()
		if errors.Is(err, io.EOF) {
			return fmt.Errorf("the archive lacks %s", strings.Join(missing, ", "))
		}
		if err != nil {
			return err
		}
		i := slices.Index(missing, path.Base(header.Name))
		if i < 0 || header.Typeflag != tar.TypeReg {
			continue
		}
		if err := writeProgram(a.path(missing[i]), files); err != nil {
			return err
		}
		missing = slices.Delete(missing, i, i+1)
	}
	return nil
}

// writeProgram creates an executable file, which appears complete or not at all.
func writeProgram(name string, content io.Reader) error {
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return err
	}
	file, err := os.CreateTemp(filepath.Dir(name), "tmp-")
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(file.Name()) }()
	_, err = io.Copy(file, content)
	if err := errors.Join(err, file.Chmod(0o755), file.Close()); err != nil {
		return err
	}
	return os.Rename(file.Name(), name)
}

// download returns the content at url. It fails if the DNS lookup, the handshake or the body makes no progress for
// a.stallTimeout.
func (a *archiveSource) download(url string) ([]byte, error) {
	ctx, cancel := context.WithCancelCause(context.Background())
	defer cancel(nil)
	stallTimer := time.AfterFunc(a.stallTimeout, func() { cancel(fmt.Errorf("no data for %v", a.stallTimeout)) })
	defer stallTimer.Stop()

	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("GET %s: %s", url, response.Status)
	}
	var content bytes.Buffer
	for {
		stallTimer.Reset(a.stallTimeout)
		_, err := io.CopyN(&content, response.Body, 16<<10)
		if errors.Is(err, io.EOF) {
			return content.Bytes(), nil
		}
		if err != nil {
			return nil, fmt.Errorf("GET %s: %w", url, err)
		}
	}
}
