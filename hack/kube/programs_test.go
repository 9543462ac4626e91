package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"crypto/sha512"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

// testPrograms are the programs that make test asks for.
var testPrograms = []string{"etcd", "kube-apiserver", "kubectl", "helm"}

// script returns a program that prints its origin and a version.
func script(origin string) string { return "#!/bin/sh\necho " + origin + " 9.8.7\n" }

// fakeModules is a moduleSource whose builds take no time.
type fakeModules struct{ *moduleSource }

func (m fakeModules) fetch(names []string) error {
	for _, name := range names {
		if err := writeProgram(m.path(name), strings.NewReader(script("modules"))); err != nil {
			return err
		}
	}
	return nil
}

// machine is a test host with an empty cache and no micromamba. The programs' download sites are served on the loopback interface.
type machine struct {
	*provider
	t        *testing.T
	archives *archiveSource
	// site holds the files of the download sites, by path.
	site     map[string][]byte
	requests atomic.Int32
	printed  bytes.Buffer
}

func newMachine(t *testing.T) *machine {
	t.Setenv("PATH", t.TempDir())
	t.Setenv(sourceVariable, "")
	l := layout{Repo: "../..", Cache: t.TempDir()}
	modules, err := newModuleSource(l)
	must.Succeed(t, err)
	m := &machine{t: t, site: map[string][]byte{}, archives: newArchiveSource(l, "v1.36.3", "v4.3.2")}
	m.provider = &provider{
		modules:   fakeModules{modules},
		downloads: []source{newCondaKubernetes(l, "v1.36.3", "v4.3.2"), newCondaCoreDNS(l, "v1.15.0"), m.archives},
		cache:     l.Cache,
	}
	progress = &m.printed
	t.Cleanup(func() { progress = os.Stdout })

	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		m.requests.Add(1)
		content, ok := m.site[r.URL.Path]
		if !ok {
			http.NotFound(w, r)
		}
		_, _ = w.Write(content)
	}))
	t.Cleanup(server.Close)
	m.archives.envtestIndex = server.URL + "/index.yaml"
	m.archives.helmSite = server.URL
	m.archives.stallTimeout = time.Minute

	// Only the newest patch of the pinned minor release has an archive.
	envtest := tarball(t, "controller-tools/envtest/", envtestBins...)
	m.site["/v1.36.10"] = envtest
	index := "releases:\n"
	for _, version := range []string{"v1.35.11", "v1.36.2", "v1.36.10", "v1.36.11-rc.1", "v1.37.0"} {
		index += fmt.Sprintf("  %s:\n    envtest-%[1]s-%s.tar.gz:\n      hash: %x\n      selfLink: %s/%[1]s\n",
			version, platform, sha512.Sum512(envtest), server.URL)
	}
	m.site["/index.yaml"] = []byte(index)
	helm := tarball(t, platform+"/", "LICENSE", "helm")
	helmFile := "helm-v4.3.2-" + platform + ".tar.gz"
	m.site["/"+helmFile] = helm
	m.site["/"+helmFile+".sha256sum"] = fmt.Appendf(nil, "%x  %s\n", sha256.Sum256(helm), helmFile)
	return m
}

func tarball(t *testing.T, folder string, names ...string) []byte {
	var out bytes.Buffer
	zipped := gzip.NewWriter(&out)
	files := tar.NewWriter(zipped)
	for _, name := range names {
		content := script("archives")
		must.Succeed(t, files.WriteHeader(&tar.Header{Name: folder + name, Mode: 0o755, Size: int64(len(content))}))
		_, err := files.Write([]byte(content))
		must.Succeed(t, err)
	}
	must.Succeed(t, files.Close())
	must.Succeed(t, zipped.Close())
	return out.Bytes()
}

// installMicromamba puts a micromamba into PATH that installs all programs, and then exits with status.
func (m *machine) installMicromamba(status int) {
	code := fmt.Sprintf(`#!/bin/sh
PATH=/usr/bin:/bin
while [ "$1" != --prefix ]; do shift; done
mkdir -p "$2/bin"
for name in %s; do
	printf '%%s' '%s' >"$2/bin/$name"
	chmod +x "$2/bin/$name"
done
exit %d
`, strings.Join(allBins(), " "), script("conda-forge"), status)
	must.Succeed(m.t, writeProgram(filepath.Join(os.Getenv("PATH"), "micromamba"), strings.NewReader(code)))
}

// expect asks for programs, and checks the origin of each.
func (m *machine) expect(names []string, given map[string]string, want ...string) {
	m.t.Helper()
	dir, err := m.provide(names, given)
	must.Succeed(m.t, err)
	var got []string
	for _, name := range names {
		content, err := os.ReadFile(filepath.Join(dir, name))
		must.Succeed(m.t, err)
		got = append(got, strings.Fields(string(content))[2])
	}
	if !slices.Equal(got, want) {
		m.t.Errorf("%v come from %v, want %v\n%s", names, got, want, &m.printed)
	}
}

func (m *machine) expectPrinted(text string) {
	m.t.Helper()
	if !strings.Contains(m.printed.String(), text) {
		m.t.Errorf("the output lacks %q:\n%s", text, &m.printed)
	}
}

func TestArchivesAreDownloadedOnce(t *testing.T) {
	m := newMachine(t)
	m.expect(testPrograms, nil, "archives", "archives", "archives", "archives")
	m.expectPrinted("kube-apiserver, kubectl v9.8.7: from archives\n")

	m.requests.Store(0)
	m.installMicromamba(0)
	m.expect(testPrograms, nil, "archives", "archives", "archives", "archives")
	m.expectPrinted("helm v9.8.7: from archives (cached)\n")
	if n := m.requests.Load(); n != 0 {
		t.Errorf("%d requests for programs that are in the cache, want 0", n)
	}
}

func TestCondaForgeComesBeforeArchives(t *testing.T) {
	m := newMachine(t)
	m.installMicromamba(0)
	m.expect(testPrograms, nil, "modules", "conda-forge", "conda-forge", "conda-forge")
	if n := m.requests.Load(); n != 0 {
		t.Errorf("%d requests to the makers' sites, want none", n)
	}
}

func TestCoreDNSIsInstalledApartFromKubernetes(t *testing.T) {
	for status, origin := range []string{"conda-forge", "modules"} {
		t.Run(origin, func(t *testing.T) {
			m := newMachine(t)
			m.installMicromamba(0)
			m.expect([]string{"kubelet"}, nil, "conda-forge")
			m.installMicromamba(status)
			m.expect([]string{"kubelet", "coredns", "containerd"}, nil, "conda-forge", origin, "modules")
		})
	}
}

func TestFailedInstallationIsNotUsed(t *testing.T) {
	m := newMachine(t)
	m.installMicromamba(1)
	m.expect(testPrograms, nil, "archives", "archives", "archives", "archives")
	m.expectPrinted("skipping conda-forge: micromamba create: exit status 1")
}

func TestAlteredArchiveIsNotUsed(t *testing.T) {
	for name, file := range map[string]string{"kubectl": "/v1.36.10", "helm": "/helm-v4.3.2-" + platform + ".tar.gz"} {
		t.Run(name, func(t *testing.T) {
			m := newMachine(t)
			m.site[file] = tarball(t, "altered/", testPrograms...)
			m.expect([]string{name}, nil, "modules")
			m.expectPrinted("skipping archives: checksum mismatch")
		})
	}
}

func TestSilentServerIsGivenUp(t *testing.T) {
	for name, sendsHeader := range map[string]bool{"before the header": false, "in the body": true} {
		t.Run(name, func(t *testing.T) {
			m := newMachine(t)
			silent := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if sendsHeader {
					w.(http.Flusher).Flush()
				}
				<-r.Context().Done()
			}))
			defer silent.Close()
			m.archives.envtestIndex = silent.URL
			m.archives.stallTimeout = 50 * time.Millisecond
			m.expect(testPrograms, nil, "modules", "modules", "modules", "modules")
			m.expectPrinted("no data for 50ms")
		})
	}
}

// All Kubernetes programs come from the same source, because a kubelet must not be newer than its API server.
func TestProgramsOfKubernetesComeFromOneSource(t *testing.T) {
	m := newMachine(t)
	m.expect([]string{"kube-apiserver"}, nil, "archives")
	m.expect([]string{"kube-apiserver", "kubelet"}, nil, "modules", "modules")
}

func TestProgramsOfTheUserComeFirst(t *testing.T) {
	m := newMachine(t)
	m.installMicromamba(0)
	m.expect(testPrograms, nil, "modules", "conda-forge", "conda-forge", "conda-forge")

	own := t.TempDir()
	for _, name := range []string{"etcd", "kube-apiserver", "helm4"} {
		must.Succeed(t, writeProgram(filepath.Join(own, name), strings.NewReader(script("user"))))
	}
	t.Setenv("KUBEBUILDER_ASSETS", own)
	t.Setenv("HELM", filepath.Join(own, "helm4"))
	given, err := userPrograms()
	must.Succeed(t, err)
	m.expect(testPrograms, given, "user", "user", "conda-forge", "user")
	m.expect([]string{"helm"}, given, "user")
	m.expectPrinted("etcd v9.8.7: from " + own)

	must.Succeed(t, m.force("modules"))
	m.expect(testPrograms, given, "modules", "modules", "modules", "modules")
}

func TestWrongPathsOfTheUserAreErrors(t *testing.T) {
	for _, variable := range []string{"KUBEBUILDER_ASSETS", "HELM"} {
		t.Setenv("KUBEBUILDER_ASSETS", "")
		t.Setenv("HELM", "")
		t.Setenv(variable, filepath.Join(t.TempDir(), "absent"))
		_, err := userPrograms()
		if err == nil || !strings.Contains(err.Error(), variable) {
			t.Errorf("got %v, want an error that names %s", err, variable)
		}
	}
}

func TestForcedSource(t *testing.T) {
	t.Run("is preferred to the cache", func(t *testing.T) {
		m := newMachine(t)
		must.Succeed(t, m.modules.fetch(testPrograms))
		m.expect(testPrograms, nil, "modules", "modules", "modules", "modules")
		m.installMicromamba(0)
		must.Succeed(t, m.force("conda-forge"))
		m.expect(testPrograms, nil, "modules", "conda-forge", "conda-forge", "conda-forge")
	})
	t.Run("has no fallback", func(t *testing.T) {
		m := newMachine(t)
		must.Succeed(t, m.force("conda-forge"))
		_, err := m.provide(testPrograms, nil)
		if err == nil || !strings.Contains(err.Error(), "micromamba") {
			t.Errorf("got %v, want an error that names micromamba", err)
		}
	})
	t.Run("must exist", func(t *testing.T) {
		err := newMachine(t).force("debian")
		if err == nil || !strings.Contains(err.Error(), "one of conda-forge, archives, modules") {
			t.Errorf("got %v, want an error that lists the sources", err)
		}
	})
}
