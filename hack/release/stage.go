package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// stage copies a folder's Git-tracked files to the same path below r.temp, and replaces the repository, registry and site
// addresses in them with those of r.home. It returns the path of the copy.
func (r *release) stage(folder string) (string, error) {
	names, err := output("git", "ls-files", "-z", "--", folder)
	if err != nil {
		return "", err
	}
	root := filepath.Join(r.temp, "sources")
	for name := range strings.SplitSeq(strings.TrimSuffix(names, "\x00"), "\x00") {
		data, err := os.ReadFile(name)
		if err != nil {
			return "", fmt.Errorf("copying %s: %w", folder, err)
		}
		target := filepath.Join(root, name)
		err = os.MkdirAll(filepath.Dir(target), 0o755)
		if err != nil {
			return "", err
		}
		err = os.WriteFile(target, []byte(r.home.Rewrite(string(data))), 0o644)
		if err != nil {
			return "", err
		}
	}
	return filepath.Join(root, folder), nil
}
