package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"time"
)

// npmArchive returns the archive that `npm pack` would create from source, with the given version.
func npmArchive(source fs.FS, version string, created time.Time) (file, error) {
	data, err := fs.ReadFile(source, "package.json")
	if err != nil {
		return file{}, err
	}
	var manifest struct {
		Name    string
		Version string
		Files   []string
	}
	if err := json.Unmarshal(data, &manifest); err != nil {
		return file{}, fmt.Errorf("package.json: %w", err)
	}
	files, err := read(source, append(manifest.Files, "LICENSE", "README.md")...)
	if err != nil {
		return file{}, err
	}
	field := fmt.Appendf(nil, `"version": %q`, manifest.Version)
	if !bytes.Contains(data, field) {
		return file{}, fmt.Errorf("package.json lacks %s", field)
	}
	files = append(files, file{"package.json", bytes.Replace(data, field, fmt.Appendf(nil, `"version": %q`, version), 1)})

	var out bytes.Buffer
	compressed := gzip.NewWriter(&out)
	archive := tar.NewWriter(compressed)
	for _, f := range files {
		header := &tar.Header{Name: "package/" + f.name, Mode: 0o644, Size: int64(len(f.data)), ModTime: created, Format: tar.FormatUSTAR}
		if err := archive.WriteHeader(header); err != nil {
			return file{}, err
		}
		if _, err := archive.Write(f.data); err != nil {
			return file{}, err
		}
	}
	err = errors.Join(archive.Close(), compressed.Close())
	return file{manifest.Name + "-" + version + ".tgz", out.Bytes()}, err
}
