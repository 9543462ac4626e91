package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

const chartDir = "charts/wamp-operator"

// chart packages the Helm chart with the release's version, and the URLs of the publishing repository and registry.
func (r *release) chart() error {
	sources, err := r.stage(chartDir)
	if err != nil {
		return err
	}
	// Chart.yaml lists the images for Artifact Hub.
	metadata := filepath.Join(sources, "Chart.yaml")
	text, err := os.ReadFile(metadata)
	if err != nil {
		return err
	}
	err = os.WriteFile(metadata, []byte(r.withImageTags(string(text))), 0o644)
	if err != nil {
		return err
	}
	if _, err := output(r.helm, "package", sources, "--version", r.version, "--app-version", r.version, "--destination", r.temp); err != nil {
		return err
	}
	name := "wamp-operator-" + r.version + ".tgz"
	packed, err := os.ReadFile(filepath.Join(r.temp, name))
	if err != nil {
		return err
	}
	// helm stores the current time in the archive, which would make it irreproducible.
	if packed, err = normalizeArchive(packed, r.created); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return os.WriteFile(filepath.Join(r.out, name), packed, 0o644)
}

// normalizeArchive repacks a chart's .tar.gz reproducibly: files are sorted by name, and all have the given modification
// time.
func normalizeArchive(packed []byte, at time.Time) ([]byte, error) {
	unzip, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return nil, err
	}
	type file struct {
		name string
		data []byte
	}
	var files []file
	for in := tar.NewReader(unzip); ; {
		header, err := in.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, err
		}
		data, err := io.ReadAll(in)
		if err != nil {
			return nil, err
		}
		files = append(files, file{header.Name, data})
	}
	// Chart.yaml comes first, so that helm and registries can identify the chart without reading further.
	slices.SortFunc(files, func(a, b file) int {
		if first := strings.HasSuffix(a.name, "/Chart.yaml"); first != strings.HasSuffix(b.name, "/Chart.yaml") {
			if first {
				return -1
			}
			return 1
		}
		return strings.Compare(a.name, b.name)
	})
	var out bytes.Buffer
	zip := gzip.NewWriter(&out)
	tw := tar.NewWriter(zip)
	for _, f := range files {
		if err := tw.WriteHeader(&tar.Header{Name: f.name, Mode: 0o644, Size: int64(len(f.data)), ModTime: at, Format: tar.FormatPAX}); err != nil {
			return nil, err
		}
		if _, err := tw.Write(f.data); err != nil {
			return nil, err
		}
	}
	if err := tw.Close(); err != nil {
		return nil, err
	}
	if err := zip.Close(); err != nil {
		return nil, err
	}
	return out.Bytes(), nil
}

// withImageTags replaces the tags of the project's images in text with the release's version.
func (r *release) withImageTags(text string) string {
	image := regexp.MustCompile(`(` + regexp.QuoteMeta(r.home.Registry) + `/wamp-(?:operator|router)):[0-9A-Za-z._-]+`)
	return image.ReplaceAllString(text, "$1:"+r.version)
}

// manifests writes the files for `kubectl apply`: crds.yaml, and install.yaml, which contains the CRDs too.
func (r *release) manifests() error {
	for name, folder := range map[string]string{"crds.yaml": "config/crd", "install.yaml": "config/default"} {
		text, err := output(r.kubectl, "kustomize", folder)
		if err != nil {
			return err
		}
		text = r.withImageTags(r.home.Rewrite(text))
		if err := os.WriteFile(filepath.Join(r.out, name), []byte(text+"\n"), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// sums writes SHA256SUMS, which sha256sum -c reads.
func (r *release) sums() error {
	entries, err := os.ReadDir(r.out)
	if err != nil {
		return err
	}
	var sums strings.Builder
	for _, e := range entries {
		data, err := os.ReadFile(filepath.Join(r.out, e.Name()))
		if err != nil {
			return err
		}
		fmt.Fprintf(&sums, "%x  %s\n", sha256.Sum256(data), e.Name())
	}
	return os.WriteFile(filepath.Join(r.out, "SHA256SUMS"), []byte(sums.String()), 0o644)
}
