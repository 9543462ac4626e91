package config

import (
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

// skippedJSONNotes returns a note for each *.json file in the folders among paths that looks like a manifest, and is not among
// the files that were read. It ignores errors, because these files have no effect.
func skippedJSONNotes(paths []string, read []file) []string {
	var notes []string
	for _, folder := range paths {
		if info, err := os.Stat(folder); err != nil || !info.IsDir() {
			continue
		}
		entries, _ := os.ReadDir(folder)
		for _, entry := range entries {
			if strings.HasPrefix(entry.Name(), ".") || filepath.Ext(entry.Name()) != ".json" {
				continue
			}
			path := filepath.Join(folder, entry.Name())
			if isUnreadRegularFile(path, read) && hasOwnAPIVersion(path) {
				notes = append(notes, path+" is skipped: in a folder, only files that end in .yaml or .yml are read as manifests")
			}
		}
	}
	return notes
}

// isUnreadRegularFile reports whether path names a regular file that is not among read. Opening a named pipe would block.
func isUnreadRegularFile(path string, read []file) bool {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() {
		return false
	}
	return !slices.ContainsFunc(read, func(f file) bool { return os.SameFile(info, f.info) })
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
	content, _ := io.ReadAll(io.LimitReader(f, maxInspectedJSON))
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
