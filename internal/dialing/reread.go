package dialing

import (
	"log/slog"
	"os"
	"slices"
	"sync"
)

// This file keeps the certificates and secrets of clients current, by reading their files at each use.

// pipeContents maps the path of each named pipe to the content last read from it. It is global, because a read drains the pipe for
// the whole process.
var pipeContents sync.Map

// RereadFile is like os.ReadFile, for a file that is read again at each log-in. For a drained pipe, such as a shell's <(command),
// it returns the previous content.
func RereadFile(file string) ([]byte, error) {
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
