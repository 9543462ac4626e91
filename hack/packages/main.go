// Command packages makes the wheel of clients/python and the npm archive of clients/javascript.
//
//	packages -version 1.2.3 -out dist
//
// It needs neither Python nor npm, so the same sources and -time give the same bytes on each machine. The tests in
// test/contract install both archives, and compare the wheel with the one that setuptools makes.
package main

import (
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// file is a member of an archive.
type file struct {
	name string
	data []byte
}

func main() {
	version := flag.String("version", "", "version of the packages, such as 1.2.3 or 1.2.3-rc.1 (required)")
	clients := flag.String("clients", "clients", "folder with the sources")
	out := flag.String("out", "dist", "folder for the archives")
	seconds := flag.Int64("time", time.Now().Unix(), "time of the files, in seconds since 1970")
	flag.Parse()
	if err := build(*clients, *out, *version, time.Unix(*seconds, 0).UTC()); err != nil {
		fmt.Fprintln(os.Stderr, "packages:", err)
		os.Exit(1)
	}
}

func build(clients, out, version string, created time.Time) error {
	python, err := wheel(os.DirFS(filepath.Join(clients, "python")), version, created)
	if err != nil {
		return fmt.Errorf("making the wheel: %w", err)
	}
	javascript, err := npmArchive(os.DirFS(filepath.Join(clients, "javascript")), version, created)
	if err != nil {
		return fmt.Errorf("making the npm archive: %w", err)
	}
	if err := os.MkdirAll(out, 0o755); err != nil {
		return err
	}
	for _, archive := range []file{python, javascript} {
		if err := os.WriteFile(filepath.Join(out, archive.name), archive.data, 0o644); err != nil {
			return err
		}
	}
	return nil
}

// read returns the files that match the patterns. Each pattern has to match a file.
func read(source fs.FS, patterns ...string) ([]file, error) {
	var files []file
	for _, pattern := range patterns {
		names, err := fs.Glob(source, pattern)
		if err != nil {
			return nil, err
		}
		if len(names) == 0 {
			return nil, fmt.Errorf("no file matches %s", pattern)
		}
		for _, name := range names {
			data, err := fs.ReadFile(source, name)
			if err != nil {
				return nil, err
			}
			files = append(files, file{name, data})
		}
	}
	return files, nil
}
