package archive

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"testing"

	v1 "github.com/google/go-containerregistry/pkg/v1"
)

// In an OCI archive, every digest from the index down to the layer matches its blob, because registries verify them all.
func TestOCI(t *testing.T) {
	dir := t.TempDir()
	var images []Image
	for _, arch := range []string{"amd64", "arm64"} {
		bin := filepath.Join(dir, arch)
		if err := os.WriteFile(bin, []byte("program for "+arch), 0o755); err != nil {
			t.Fatal(err)
		}
		images = append(images, Image{
			Ref: "example.test/hello:1", Arch: arch, Labels: map[string]string{"org.opencontainers.image.version": "1"},
			Files: map[string]string{"/bin/hello": bin}, Documents: map[string]string{"/usr/share/doc/hello/LICENSE": bin}, Entrypoint: []string{"/bin/hello"},
		})
	}
	var one, two bytes.Buffer
	digestOne, err := WriteOCI(&one, images)
	if err != nil {
		t.Fatal(err)
	}
	digestTwo, err := WriteOCI(&two, images)
	if err != nil {
		t.Fatal(err)
	}
	if digestOne != digestTwo || !bytes.Equal(one.Bytes(), two.Bytes()) {
		t.Error("two archives of the same images differ")
	}

	files := untar(t, one.Bytes())
	blob := func(d v1.Descriptor) []byte {
		t.Helper()
		data := files["blobs/sha256/"+d.Digest.Hex].data
		if digest(data) != d.Digest || int64(len(data)) != d.Size {
			t.Fatalf("blob %+v has %d bytes of digest %s; want the descriptor's size and digest", d, len(data), digest(data))
		}
		return data
	}
	var entry, index v1.IndexManifest
	decode(t, files["index.json"].data, &entry)
	if entry.Manifests[0].Digest.String() != digestOne || entry.Manifests[0].Annotations["org.opencontainers.image.ref.name"] != "example.test/hello:1" {
		t.Errorf("entry %+v, want %s", entry, digestOne)
	}
	decode(t, blob(entry.Manifests[0]), &index)
	if len(index.Manifests) != 2 {
		t.Fatalf("index = %+v, want 2 manifests", index)
	}
	for _, d := range index.Manifests {
		if d.ArtifactType != "" {
			t.Errorf("the entry for %s has an artifactType, with which older versions of skopeo cannot copy it", d.Platform.Architecture)
		}
		var manifest v1.Manifest
		decode(t, blob(d), &manifest)
		var config v1.ConfigFile
		decode(t, blob(manifest.Config), &config)
		zip, err := gzip.NewReader(bytes.NewReader(blob(manifest.Layers[0])))
		if err != nil {
			t.Fatal(err)
		}
		layer, err := io.ReadAll(zip)
		if err != nil {
			t.Fatal(err)
		}
		in := untar(t, layer)
		if config.Architecture != d.Platform.Architecture || config.RootFS.DiffIDs[0] != digest(layer) ||
			string(in["bin/hello"].data) != "program for "+config.Architecture || in["usr/share/doc/hello/LICENSE"].mode != 0o644 {
			t.Errorf("the image for %s has the config %+v, want that architecture and the digest of a layer with its program and license", d.Platform.Architecture, config)
		}
	}
}

func decode(t *testing.T, data []byte, out any) {
	t.Helper()
	if err := json.Unmarshal(data, out); err != nil {
		t.Fatal(err)
	}
}
