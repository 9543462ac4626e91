package config

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// skippedJSONNotes returns one note for each folder among paths with a *.json file that is not among the files that were
// read. kubectl would apply such a file.
func skippedJSONNotes(paths []string, read []file) (notes []string) {
	for _, folder := range paths {
		if info, err := os.Stat(folder); err != nil || !info.IsDir() { // opening a named pipe would block
			continue
		}
		entries, _ := os.ReadDir(folder) // readFiles reports the error
		for _, entry := range entries {
			if strings.HasPrefix(entry.Name(), ".") || filepath.Ext(entry.Name()) != ".json" {
				continue
			}
			path := filepath.Join(folder, entry.Name())
			info, err := os.Stat(path)
			if err == nil && !slices.ContainsFunc(read, func(f file) bool { return os.SameFile(info, f.info) }) {
				notes = append(notes, path+" is skipped: in a folder, only files that end in .yaml or .yml are read as manifests")
				break
			}
		}
	}
	return notes
}
