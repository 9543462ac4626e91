package main

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/remote"
)

// push uploads the images of the release in dir to the names in its file IMAGES, with the credentials of docker login.
// For each image it writes a line PROGRAM=DIGEST to outputs, the format of a GitHub workflow's outputs.
func push(ctx context.Context, dir string, outputs io.Writer, options ...remote.Option) error {
	list, err := os.ReadFile(filepath.Join(dir, "IMAGES"))
	if err != nil {
		return fmt.Errorf("%w: run make release first", err)
	}
	for image := range strings.FieldsSeq(string(list)) {
		tagged, hash, _ := strings.Cut(image, "@")
		tag, err := name.NewTag(tagged)
		if err != nil {
			return fmt.Errorf("reading IMAGES: %w", err)
		}
		digest, err := v1.NewHash(hash)
		if err != nil {
			return fmt.Errorf("reading IMAGES: the digest of %s: %w", tag, err)
		}
		program := path.Base(tag.RepositoryStr())
		err = pushArchive(ctx, filepath.Join(dir, program+".oci.tar"), tag, digest, options)
		if err != nil {
			return fmt.Errorf("pushing %s: %w", tag, err)
		}
		_, err = fmt.Fprintf(outputs, "%s=%s\n", program, digest)
		if err != nil {
			return err
		}
	}
	return nil
}

// pushedDigest matches the line in which helm push reports its result.
var pushedDigest = regexp.MustCompile(`(?m)^Digest: (\S+)$`)

// pushChart uploads the chart of the release, with the credentials of helm registry login. It writes the lines
// chart=DIGEST and registry=PREFIX to outputs.
func (r *release) pushChart(outputs io.Writer) error {
	chart, err := onlyFile(r.out, "wamp-operator-*.tgz")
	if err != nil {
		return err
	}
	out, err := exec.Command(r.helm, "push", chart, "oci://"+r.home.Registry+"/charts").CombinedOutput()
	if err != nil {
		return fmt.Errorf("pushing the chart: %w\n%s", err, out)
	}
	digest := pushedDigest.FindSubmatch(out)
	if digest == nil {
		return fmt.Errorf("helm push printed no digest:\n%s", out)
	}
	_, err = fmt.Fprintf(outputs, "chart=%s\nregistry=%s\n", digest[1], r.home.Registry)
	return err
}

// pushArchive uploads the image index that digest identifies in an OCI archive, and checks that tag then resolves to digest.
func pushArchive(ctx context.Context, archive string, tag name.Tag, digest v1.Hash, options []remote.Option) error {
	dir, err := os.MkdirTemp("", "oci-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	err = unpack(archive, dir)
	if err != nil {
		return fmt.Errorf("unpacking %s: %w", archive, err)
	}
	entry, err := layout.ImageIndexFromPath(dir)
	if err != nil {
		return fmt.Errorf("reading %s: %w", archive, err)
	}
	index, err := entry.ImageIndex(digest)
	if err != nil {
		return fmt.Errorf("%s does not have the image in IMAGES: %w", archive, err)
	}
	options = append(options, remote.WithContext(ctx), remote.WithAuthFromKeychain(authn.DefaultKeychain))
	err = remote.WriteIndex(tag, index, options...)
	if err != nil {
		return err
	}
	pushed, err := remote.Head(tag, options...)
	if err != nil {
		return err
	}
	if pushed.Digest != digest {
		return fmt.Errorf("the registry reports the digest %s, want %s", pushed.Digest, digest)
	}
	return nil
}

// unpack writes the regular files of a tar archive below dir.
func unpack(archive, dir string) error {
	file, err := os.Open(archive)
	if err != nil {
		return err
	}
	defer file.Close()
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }()
	reader := tar.NewReader(file)
	for {
		header, err := reader.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if header.Typeflag != tar.TypeReg {
			continue
		}
		data, err := io.ReadAll(reader)
		if err != nil {
			return err
		}
		err = root.MkdirAll(path.Dir(header.Name), 0o755)
		if err != nil {
			return err
		}
		err = root.WriteFile(header.Name, data, 0o644)
		if err != nil {
			return err
		}
	}
}
