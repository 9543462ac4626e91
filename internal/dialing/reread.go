package dialing

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
)

// This file keeps the certificates and secrets of clients current, by reading their files at each use.

// pipeContents maps the path of each named pipe to the content last read from it. It is global, because a read drains the pipe for
// the whole process.
var pipeContents sync.Map

// FindSecretFile returns an error if there is no file at path. The secret itself may have been written in place of its path, so
// the error shows only the part of path that exists.
func FindSecretFile(path string) error {
	_, err := os.Lstat(path)
	missing, isMissing := errors.AsType[*os.PathError](err)
	if !isMissing {
		return nil
	}
	folder := path
	for err != nil && folder != filepath.Dir(folder) {
		folder = filepath.Dir(folder)
		_, err = os.Lstat(folder)
	}
	return fmt.Errorf("the file below %s cannot be read: %w (its name is not shown, since it could be the secret)", folder, missing.Err)
}

// RereadFile is like os.ReadFile, for a secret's file that is read again at each log-in. For a drained pipe, such as a shell's
// <(command), it returns the previous content. Its errors do not name a missing file; see FindSecretFile.
func RereadFile(file string) ([]byte, error) {
	if err := FindSecretFile(file); err != nil {
		return nil, err
	}
	return rereadPublicFile(file)
}

// rereadPublicFile is like RereadFile, but its errors name the file.
func rereadPublicFile(file string) ([]byte, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	if last, found := pipeContents.Load(file); found && len(text) == 0 {
		return last.([]byte), nil
	}
	if info, err := os.Stat(file); err == nil && info.Mode()&os.ModeNamedPipe != 0 && len(text) > 0 {
		pipeContents.Store(file, text)
	}
	return text, nil
}

// RereadFiles returns a function that calls read each time, to parse the current content of files. RereadFiles itself calls read once,
// and returns that call's error.
//
// If a later read fails, the previous value stays in use and the failure is logged once: the files may be half replaced, or
// a program may have deleted them on purpose. A pipe, such as /dev/stdin, can be read only once, so its value never changes.
// The returned function is safe for concurrent use.
func RereadFiles[T any](read func() (T, error), files ...string) (func() T, error) {
	last, err := read()
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(files, isIrregular) {
		return func() T { return last }, nil
	}
	var mu sync.Mutex
	failing := false
	return func() T {
		mu.Lock()
		defer mu.Unlock()
		value, err := read()
		if err == nil {
			last = value
		} else if !failing {
			slog.Warn("cannot read files again, their previous content stays in use", "files", files, "error", err)
		}
		failing = err != nil
		return last
	}, nil
}

func isIrregular(file string) bool {
	info, err := os.Stat(file)
	return err != nil || !info.Mode().IsRegular()
}
