package config

import (
	"bufio"
	"bytes"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// maxInspectedJSON is the size in bytes up to which a skipped JSON document is inspected. It keeps large data files from
// slowing down each load, and exceeds the size of any object that Kubernetes stores.
const maxInspectedJSON = 2 << 20

// jsonHeadSize is the number of bytes at the start of a JSON file within which a manifest must name this project's API
// group. The rest of any other file is not read.
const jsonHeadSize = 32 << 10

// maxInspectedFiles is the number of JSON files that are inspected in one folder, in name order. It keeps a folder with
// thousands of data files from slowing down the start.
const maxInspectedFiles = 100

// skippedJSONNotes returns a note for each *.json file in the folders among paths that looks like a manifest, and is not among
// the files that were read. It ignores errors, because these files have no effect.
func skippedJSONNotes(paths []string, read []file) []string {
	return new(jsonInspector).notes(paths, read)
}

// jsonInspector remembers which JSON files are manifests. A watcher looks at them after every change in their folder, also
// after each line of a log, and must not read them all again.
type jsonInspector struct {
	isManifest map[fileVersion]bool
}

// fileVersion identifies the content of a file without reading it.
type fileVersion struct {
	path     string
	size     int64
	modified int64
}

// notes is like skippedJSONNotes, but reads only the files that have changed since its last call.
func (j *jsonInspector) notes(paths []string, read []file) []string {
	previous := j.isManifest
	j.isManifest = make(map[fileVersion]bool, len(previous))
	var notes []string
	for _, folder := range paths {
		if info, err := os.Stat(folder); err != nil || !info.IsDir() {
			continue
		}
		entries, _ := os.ReadDir(folder)
		entries = slices.DeleteFunc(entries, func(entry os.DirEntry) bool {
			return strings.HasPrefix(entry.Name(), ".") || filepath.Ext(entry.Name()) != ".json"
		})
		for _, entry := range entries[:min(len(entries), maxInspectedFiles)] {
			path := filepath.Join(folder, entry.Name())
			info, err := os.Stat(path)
			if err != nil || !isUnreadRegularFile(info, read) {
				continue
			}
			version := fileVersion{path: path, size: info.Size(), modified: info.ModTime().UnixNano()}
			isManifest, known := previous[version]
			if !known {
				isManifest = hasOwnAPIVersion(path)
			}
			j.isManifest[version] = isManifest
			if isManifest {
				notes = append(notes, path+" is skipped: in a folder, only files that end in .yaml or .yml are read as manifests")
			}
		}
	}
	return notes
}

// isUnreadRegularFile reports whether info describes a regular file that is not among read. Opening a named pipe would block.
func isUnreadRegularFile(info os.FileInfo, read []file) bool {
	return info.Mode().IsRegular() && !slices.ContainsFunc(read, func(f file) bool { return os.SameFile(info, f.info) })
}

// jsonManifest holds the fields that identify a resource or a List of resources.
type jsonManifest struct {
	APIVersion string         `json:"apiVersion"`
	Items      []jsonManifest `json:"items"`
}

func (m jsonManifest) isOwn() bool {
	return strings.HasPrefix(m.APIVersion, v1alpha1.GroupVersion.Group+"/") || slices.ContainsFunc(m.Items, jsonManifest.isOwn)
}

// hasOwnAPIVersion reports whether a JSON file has a resource of this project's API group.
func hasOwnAPIVersion(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	reader := bufio.NewReaderSize(f, jsonHeadSize)
	head, _ := reader.Peek(jsonHeadSize)
	if !bytes.Contains(head, []byte(v1alpha1.GroupVersion.Group)) {
		return false
	}
	content, _ := io.ReadAll(io.LimitReader(reader, maxInspectedJSON))
	documents := json.NewDecoder(strings.NewReader(strings.TrimPrefix(string(content), "\ufeff")))
	for {
		var manifest jsonManifest
		if documents.Decode(&manifest) != nil {
			return false
		}
		if manifest.isOwn() {
			return true
		}
	}
}
