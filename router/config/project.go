package config

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"path/filepath"
	"slices"

	"go.yaml.in/yaml/v3"
)

// LoadProject is [LoadDocuments] for development, where a folder also has the files of other tools, such as compose.yaml.
// It skips a file of a folder that has neither kind nor apiVersion, and lists it in Documents.Ignored.
func LoadProject(paths []string) (*Documents, error) {
	files, err := readDocuments(paths)
	if err != nil {
		return nil, err
	}
	markUnrelated(files, paths)
	return parseDocuments(files)
}

// WatchProject is [Watch] with the rule of [LoadProject].
func WatchProject(ctx context.Context, log *slog.Logger, paths []string, apply func(*Documents, error)) {
	w := &watcher{log: log, paths: paths, apply: apply, project: true}
	follow(ctx, log, paths, w.load)
}

// markUnrelated marks the files of other tools, except for those that paths names directly.
func markUnrelated(files []file, paths []string) {
	for i, f := range files {
		named := slices.ContainsFunc(paths, func(path string) bool { return filepath.Clean(path) == filepath.Clean(f.path) })
		files[i].unrelated = !named && isUnrelated(f.content)
	}
}

// isUnrelated reports whether a file has valid YAML documents, none of which is a resource or another router's configuration.
func isUnrelated(content []byte) bool {
	stream := yaml.NewDecoder(bytes.NewReader(rewriteJSONEscapes(content)))
	for documents := 0; ; documents++ {
		var doc yaml.Node
		if err := stream.Decode(&doc); err != nil {
			return documents > 0 && errors.Is(err, io.EOF)
		}
		kind, _ := top(doc.Content[0], "kind")
		version, _ := top(doc.Content[0], "apiVersion")
		if kind != "" || version != "" || otherRouter(doc.Content[0]) != "" {
			return false
		}
	}
}
