package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"os"
	"path/filepath"
	"time"
)

// archives writes TOOL_SYSTEM_ARCHITECTURE.tar.gz with the program and its licenses.
func (r *release) archives() error {
	for _, tool := range tools {
		for _, system := range systems(tool) {
			for _, arch := range architectures {
				if err := r.archive(tool, system, arch); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

func (r *release) archive(tool, system, arch string) error {
	data, err := tarGzip(r.created,
		member{executableName(tool, system), r.binary(tool, system, arch), 0o755},
		member{"LICENSE", "LICENSE", 0o644},
		member{licensesFile, filepath.Join(r.out, licensesFile), 0o644})
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(r.out, archiveName(tool, system, arch)), data, 0o644)
}

func archiveName(tool, system, arch string) string {
	return tool + "_" + system + "_" + arch + ".tar.gz"
}

func executableName(tool, system string) string {
	if system == "windows" {
		return tool + ".exe"
	}
	return tool
}

// member is a file to add to an archive. name is its name in the archive, and source its path on disk.
type member struct {
	name, source string
	mode         int64
}

// tarGzip returns a reproducible .tar.gz of members: its files have no owner, and all have the given modification time.
func tarGzip(created time.Time, members ...member) ([]byte, error) {
	var out bytes.Buffer
	zip := gzip.NewWriter(&out)
	archive := tar.NewWriter(zip)
	for _, m := range members {
		data, err := os.ReadFile(m.source)
		if err != nil {
			return nil, err
		}
		if err := archive.WriteHeader(&tar.Header{Name: m.name, Mode: m.mode, Size: int64(len(data)), ModTime: created, Format: tar.FormatUSTAR}); err != nil {
			return nil, err
		}
		if _, err := archive.Write(data); err != nil {
			return nil, err
		}
	}
	if err := archive.Close(); err != nil {
		return nil, err
	}
	if err := zip.Close(); err != nil {
		return nil, err
	}
	return out.Bytes(), nil
}
