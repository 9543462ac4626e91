package main

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"log"
	"net/http/httptest"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/hack/internal/home"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

// placeholder is the content of a program in a test release. Its length is no multiple of a tar block.
func placeholder(program, system, arch string) string { return program + " for " + system + "/" + arch }

func anotherHome(t *testing.T) home.Home {
	t.Helper()
	another, err := home.Of("Another-Owner/routers")
	must.Succeed(t, err)
	return another
}

// testRelease returns a release with placeholders for its programs.
func testRelease(t *testing.T) *release {
	t.Chdir("../..")
	r := &release{version: "1.2.3", created: moment, home: anotherHome(t), out: t.TempDir(), temp: t.TempDir()}
	for _, program := range programs {
		for _, system := range systems(program) {
			for _, arch := range architectures {
				file := r.binary(program, system, arch)
				must.Succeed(t, os.MkdirAll(filepath.Dir(file), 0o755))
				must.Succeed(t, os.WriteFile(file, []byte(placeholder(program, system, arch)), 0o755))
			}
		}
	}
	must.Succeed(t, os.WriteFile(filepath.Join(r.out, licensesFile), []byte("licenses"), 0o644))
	return r
}

// extract returns the content of a file in an archive. It uses the system's tar, which rejects a truncated archive that Go's reader
// accepts.
func extract(t *testing.T, archive io.Reader, file string) string {
	t.Helper()
	dir := t.TempDir()
	command := exec.CommandContext(t.Context(), "tar", "-xzf", "-", "-C", dir)
	command.Stdin = archive
	out, err := command.CombinedOutput()
	if err != nil || len(out) > 0 {
		t.Fatalf("tar: %v\n%s", err, out)
	}
	data, err := os.ReadFile(filepath.Join(dir, file))
	must.Succeed(t, err)
	return string(data)
}

// push uploads the images with the digests in the file IMAGES. The image for each architecture contains the matching program.
func TestPush(t *testing.T) {
	t.Setenv("DOCKER_CONFIG", t.TempDir())
	server := httptest.NewServer(registry.New(registry.Logger(log.New(io.Discard, "", 0))))
	defer server.Close()
	local := strings.TrimPrefix(server.URL, "http://") + "/wamp"
	r := testRelease(t)
	r.home.Registry = local
	must.Succeed(t, r.images())
	list, err := os.ReadFile(filepath.Join(r.out, "IMAGES"))
	must.Succeed(t, err)

	var outputs strings.Builder
	must.Succeed(t, push(t.Context(), r.out, &outputs))
	for _, program := range imagePrograms {
		tag, err := name.NewTag(local + "/" + program + ":1.2.3")
		must.Succeed(t, err)
		pushed, err := remote.Head(tag)
		must.Succeed(t, err)
		if !strings.Contains(string(list), fmt.Sprintf("%s@%s\n", tag, pushed.Digest)) || !strings.Contains(outputs.String(), fmt.Sprintf("%s=%s\n", program, pushed.Digest)) {
			t.Errorf("want the digest of %s, %s, in both lists; IMAGES:\n%soutputs:\n%s", tag, pushed.Digest, list, outputs.String())
		}
		for _, arch := range architectures {
			image, err := remote.Image(tag, remote.WithPlatform(v1.Platform{OS: "linux", Architecture: arch}))
			must.Succeed(t, err)
			layers, err := image.Layers()
			must.Succeed(t, err)
			layer, err := layers[0].Compressed()
			must.Succeed(t, err)
			if got := extract(t, layer, "usr/local/bin/"+program); got != placeholder(program, "linux", arch) {
				t.Errorf("%s for %s has the program %q, want %q", tag, arch, got, placeholder(program, "linux", arch))
			}
			must.Succeed(t, layer.Close())
		}
	}

	must.Succeed(t, os.Rename(filepath.Join(r.out, "wamp-router.oci.tar"), filepath.Join(r.out, "wamp-operator.oci.tar")))
	if err := push(t.Context(), r.out, io.Discard); err == nil || !strings.Contains(err.Error(), "does not have the image in IMAGES") {
		t.Errorf("push of an archive with the wrong image = %v, want an error about IMAGES", err)
	}
}

// Each platform of the krew manifest names an archive of the release, with its checksum and the program in it.
func TestKrewManifest(t *testing.T) {
	r := testRelease(t)
	must.Succeed(t, r.archives())
	must.Succeed(t, r.krew())
	data, err := os.ReadFile(filepath.Join(r.out, krewFile))
	must.Succeed(t, err)
	var plugin struct {
		Spec struct {
			Version   string
			Platforms []struct {
				Selector         struct{ MatchLabels struct{ OS, Arch string } }
				URI, SHA256, Bin string
			}
		}
	}
	must.Succeed(t, yaml.Unmarshal(data, &plugin))
	if plugin.Spec.Version != "v1.2.3" || len(plugin.Spec.Platforms) != 6 {
		t.Fatalf("want version v1.2.3 and 6 platforms in the manifest:\n%s", data)
	}
	for _, platform := range plugin.Spec.Platforms {
		archive, err := os.ReadFile(filepath.Join(r.out, path.Base(platform.URI)))
		must.Succeed(t, err)
		if fmt.Sprintf("%x", sha256.Sum256(archive)) != platform.SHA256 || !strings.Contains(platform.URI, "/releases/download/v1.2.3/") {
			t.Errorf("%+v does not match its archive", platform)
		}
		labels := platform.Selector.MatchLabels
		if got := extract(t, bytes.NewReader(archive), platform.Bin); got != placeholder("kubectl-wamp", labels.OS, labels.Arch) {
			t.Errorf("%+v has the program %q, want kubectl-wamp for that platform", platform, got)
		}
	}
}
