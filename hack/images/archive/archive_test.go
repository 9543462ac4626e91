package archive

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
)

// An image archive is consistent: manifest.json names the config and the layer, and the layer matches its digest in the config. Container
// runtimes load no image otherwise.
func TestArchiveIsConsistent(t *testing.T) {
	bin := filepath.Join(t.TempDir(), "hello")
	if err := os.WriteFile(bin, []byte("program"), 0o755); err != nil {
		t.Fatal(err)
	}
	img := Image{Ref: "example.test/hello:dev", Aliases: []string{"example.test/hello:1"},
		Files: map[string]string{"/usr/local/bin/hello": bin}, Entrypoint: []string{"/usr/local/bin/hello"}}
	var one, two bytes.Buffer
	if err := Write(&one, img); err != nil {
		t.Fatal(err)
	}
	if err := Write(&two, img); err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(one.Bytes(), two.Bytes()) {
		t.Error("two archives of the same image differ")
	}

	outer := untar(t, one.Bytes())
	var manifest tarball.Manifest
	decode(t, outer["manifest.json"].data, &manifest)
	if got, want := manifest[0].RepoTags, []string{"example.test/hello:dev", "example.test/hello:1"}; !slices.Equal(got, want) {
		t.Errorf("RepoTags = %q, want %q", got, want)
	}
	var config v1.ConfigFile
	decode(t, outer[manifest[0].Config].data, &config)
	layer := outer[manifest[0].Layers[0]].data
	if want := digest(layer); config.RootFS.DiffIDs[0] != want {
		t.Errorf("diff id = %s, want %s", config.RootFS.DiffIDs[0], want)
	}
	if config.Config.User != NonRoot {
		t.Errorf("user = %q, want %q", config.Config.User, NonRoot)
	}

	files := untar(t, layer)
	if f := files["usr/local/bin/hello"]; string(f.data) != "program" || f.mode != 0o755 {
		t.Errorf("the binary in the layer has the content %q and the mode %o, want \"program\" and 755", f.data, f.mode)
	}
	if f, ok := files["tmp/"]; !ok || f.mode != 0o1777 {
		t.Errorf("/tmp is missing or not world-writable: %o", f.mode)
	}
	if !strings.Contains(string(files["etc/passwd"].data), "nonroot:x:65532:") {
		t.Error("/etc/passwd lacks the nonroot user")
	}
}

func TestRelativePathIsRefused(t *testing.T) {
	err := Write(io.Discard, Image{Ref: "x", Files: map[string]string{"bin/x": os.DevNull}})
	if err == nil || !strings.Contains(err.Error(), `"bin/x"`) {
		t.Errorf("error = %v, want one that names the path", err)
	}
}

func digest(b []byte) v1.Hash {
	return v1.Hash{Algorithm: "sha256", Hex: fmt.Sprintf("%x", sha256.Sum256(b))}
}

type entry struct {
	data []byte
	mode int64
}

func untar(t *testing.T, b []byte) map[string]entry {
	t.Helper()
	files := map[string]entry{}
	tr := tar.NewReader(bytes.NewReader(b))
	for {
		hdr, err := tr.Next()
		if err == io.EOF {
			return files
		}
		if err != nil {
			t.Fatal(err)
		}
		data, err := io.ReadAll(tr)
		if err != nil {
			t.Fatal(err)
		}
		files[hdr.Name] = entry{data, hdr.Mode}
	}
}

// A layer ends with tar's end-of-archive marker. Go's tar reader does not need the marker, but tar and some container tools do.
func TestLayerIsComplete(t *testing.T) {
	layer, err := Image{}.layer()
	if err != nil {
		t.Fatal(err)
	}
	const block = 512
	if len(layer)%block != 0 || !bytes.HasSuffix(layer, make([]byte, 2*block)) {
		t.Errorf("the layer has %d bytes, and does not end with two blocks of zeros", len(layer))
	}
}
