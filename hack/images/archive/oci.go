package archive

import (
	"archive/tar"
	"fmt"
	"io"
	"io/fs"
	"os"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/partial"
)

// WriteOCI writes the images, one for each architecture, as an OCI image layout in a tar. It returns the digest of their
// multi-architecture index, by which REPO@sha256:… refers to them in a registry.
func WriteOCI(w io.Writer, images []Image) (string, error) {
	index := mutate.Annotations(empty.Index, images[0].Labels).(v1.ImageIndex)
	for _, img := range images {
		built, err := img.build()
		if err != nil {
			return "", fmt.Errorf("image %s for %s: %w", img.Ref, img.Arch, err)
		}
		platform := &v1.Platform{Architecture: img.Arch, OS: "linux"}
		index = mutate.AppendManifests(index, mutate.IndexAddendum{Add: imageWithoutArtifactType{built}, Platform: platform})
	}
	digest, err := index.Digest()
	if err != nil {
		return "", err
	}
	dir, err := os.MkdirTemp("", "oci")
	if err != nil {
		return "", err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	// skopeo and crane read the image's name from the first annotation, and containerd from the second.
	names := map[string]string{"org.opencontainers.image.ref.name": images[0].Ref, "io.containerd.image.name": images[0].Ref}
	entry := mutate.AppendManifests(empty.Index, mutate.IndexAddendum{Add: index, Annotations: names})
	if _, err := layout.Write(dir, entry); err != nil {
		return "", err
	}
	return digest.String(), pack(w, os.DirFS(dir))
}

// imageWithoutArtifactType is an image whose entry in an index has no artifactType. skopeo before 1.15 drops that field, and then
// refuses to mirror the index with --preserve-digests.
type imageWithoutArtifactType struct{ v1.Image }

// Descriptor returns the entry of the image in an index.
func (i imageWithoutArtifactType) Descriptor() (*v1.Descriptor, error) {
	descriptor, err := partial.Descriptor(i.Image)
	if err != nil {
		return nil, err
	}
	descriptor.ArtifactType = ""
	return descriptor, nil
}

// pack writes files as a tar. Unlike tar.Writer.AddFS it leaves out times and owners.
func pack(w io.Writer, files fs.FS) error {
	tw := tar.NewWriter(w)
	if err := fs.WalkDir(files, ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		data, err := fs.ReadFile(files, name)
		if err != nil {
			return err
		}
		return addFile(tw, name, 0o644, data)
	}); err != nil {
		return err
	}
	return tw.Close()
}
