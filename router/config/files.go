package config

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// maxFileSize is the maximum size in bytes of a file that this package reads. It is well above a ConfigMap's limit of 1 MiB.
const maxFileSize = 16 << 20

// file holds the content and metadata of one manifest file.
type file struct {
	name    string // identifies the file in Documents.Hash
	path    string // shown in error messages
	content []byte
	info    os.FileInfo // nil unless it was read from a file system
	// fromOperator is true if the file is part of the operator's snapshot. The operator may be of a later release than this
	// router.
	fromOperator bool
	// fromOtherTool is true if the file belongs to another tool, as compose.yaml does, and is skipped. See LoadProject.
	fromOtherTool bool
}

// readFiles reads the files, and the *.yaml and *.yml files in the folders, in order. Names that
// begin with a dot are skipped: Kubernetes uses them internally. A file that is given twice, for
// example by itself and by its folder, is read once.
func readFiles(paths []string) ([]file, error) {
	var files []file
	var read []os.FileInfo
	for _, path := range paths {
		info, err := os.Stat(path)
		if err != nil {
			return nil, readError(path, err)
		}
		names := []string{path}
		if info.IsDir() {
			entries, err := os.ReadDir(path)
			if err != nil {
				return nil, readError(path, err)
			}
			names = names[:0]
			for _, e := range entries { // sorted by name
				ext := filepath.Ext(e.Name())
				if !strings.HasPrefix(e.Name(), ".") && (ext == ".yaml" || ext == ".yml") {
					names = append(names, filepath.Join(path, e.Name()))
				}
			}
		}
		for _, name := range names {
			info, err := os.Stat(name)
			if err != nil {
				return nil, readError(name, err)
			}
			if slices.ContainsFunc(read, func(other os.FileInfo) bool { return os.SameFile(info, other) }) {
				continue
			}
			read = append(read, info)
			content, err := readFile(name)
			if err == nil && info.Mode()&os.ModeNamedPipe != 0 {
				err = checkPiped(name, content)
			}
			if err != nil {
				return nil, err
			}
			files = append(files, file{path: name, content: content, info: info})
		}
	}
	nameFiles(files)
	return files, nil
}

func readFile(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, readError(path, err)
	}
	defer f.Close()
	return readLimited(path, f)
}

// readAgain returns the content of a file that was already loaded, or nil if it cannot be read again. A second read of a
// named pipe would block.
func readAgain(path string) []byte {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	content, _ := readFile(path) // the first read has reported an error
	return content
}

// readLimited reads at most maxFileSize bytes. It does not rely on a file's size, which a pipe or a device lacks.
func readLimited(name string, input io.Reader) ([]byte, error) {
	content, err := io.ReadAll(io.LimitReader(input, maxFileSize+1))
	if err != nil {
		return nil, readError(name, err)
	}
	if len(content) > maxFileSize {
		return nil, &Problem{File: name, Message: fmt.Sprintf("this is more than the %d bytes that a file may have: split it", maxFileSize)}
	}
	return content, nil
}

// checkPiped returns an error if a pipe has delivered nothing, as it does when the command before it fails.
func checkPiped(name string, content []byte) error {
	if len(bytes.TrimSpace(content)) > 0 {
		return nil
	}
	return &Problem{File: name, Message: "the input is empty: check the command that writes it"}
}

func readError(path string, err error) error {
	if inner, ok := errors.AsType[*os.PathError](err); ok {
		err = inner.Err
	}
	return &Problem{File: path, Message: fmt.Sprintf("cannot be read: %v", err)}
}

// nameFiles sets the name under which each file enters Documents.Hash. That is the file's base name, which equals its key in
// a ConfigMap, or its path if two files share a base name.
func nameFiles(files []file) {
	count := map[string]int{}
	for _, f := range files {
		count[filepath.Base(f.path)]++
	}
	for i := range files {
		files[i].name = filepath.Base(files[i].path)
		if count[files[i].name] > 1 {
			files[i].name = files[i].path
		}
	}
}

func hash(files []file) string {
	contents := make(map[string][]byte, len(files))
	for _, f := range files {
		contents[f.name] = f.content
	}
	return v1alpha1.HashDocuments(contents)
}
