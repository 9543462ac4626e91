package config

import (
	"errors"
	"fmt"
	"path/filepath"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// IsTemporary reports whether an error from [Watch] will resolve itself, because some files of the operator's snapshot have
// not arrived yet.
func IsTemporary(err error) bool {
	var p *Problem
	return errors.As(err, &p) && p.temporary
}

// readDocuments reads the manifest files at paths, and checks that any operator snapshot among them is complete.
func readDocuments(paths []string) ([]file, error) {
	files, err := readFiles(paths)
	if err != nil {
		return nil, err
	}
	return checkSnapshotParts(files)
}

// checkSnapshotParts marks the files of the operator's snapshot, and returns a temporary error unless all parts are present
// and belong together. The kubelet updates a pod's ConfigMaps one at a time, and loading half a snapshot would remove the
// resources in the other half. The result omits leftover parts of an earlier, larger snapshot.
func checkSnapshotParts(files []file) ([]file, error) {
	positions := make(map[string]int, len(files))
	for i, f := range files {
		positions[f.path] = i
	}
	leftOver := map[string]bool{}
	for _, f := range files {
		folder, name := filepath.Split(f.path)
		n, written := v1alpha1.SnapshotParts(f.content)
		if name != v1alpha1.SnapshotFileName(0) || !written {
			continue
		}
		files[positions[f.path]].fromOperator = true
		parts := [][]byte{f.content}
		for i := 1; i < v1alpha1.MaxSnapshotParts; i++ {
			path := folder + v1alpha1.SnapshotFileName(i)
			position, exists := positions[path]
			switch {
			case i >= n:
				leftOver[path] = exists
			case !exists:
				return nil, &Problem{File: path, Message: fmt.Sprintf("this part of a snapshot of %d parts is not there yet: waiting for it", n), temporary: true}
			default:
				files[position].fromOperator = true
				parts = append(parts, files[position].content)
			}
		}
		if _, err := v1alpha1.JoinSnapshot(parts); err != nil {
			return nil, &Problem{File: f.path, Message: err.Error(), temporary: true}
		}
	}
	whole := files[:0]
	for _, f := range files {
		if !leftOver[f.path] {
			whole = append(whole, f)
		}
	}
	return whole, nil
}
