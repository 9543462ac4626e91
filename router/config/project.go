package config

import (
	"context"
	"log/slog"
	"path/filepath"
	"slices"
)

// LoadProject is like [LoadDocuments], but for development directories that also contain other tools' files, such as
// compose.yaml. In a directory, it skips each file without kind and apiVersion, and lists the file in Documents.Ignored.
func LoadProject(paths []string) (*Documents, error) {
	files, err := readDocuments(paths)
	if err != nil {
		return nil, err
	}
	markUnrelated(files, paths)
	return parseDocuments(files, skippedJSONNotes(paths, files))
}

// WatchProject is like [Watch], but skips other tools' files as [LoadProject] does.
func WatchProject(ctx context.Context, log *slog.Logger, paths []string, apply func(*Documents, error)) {
	w := &watcher{log: log, paths: paths, apply: apply, skipOtherToolsFiles: true}
	w.run(ctx)
}

// markUnrelated flags other tools' YAML files, such as compose.yaml, so that they are skipped. Files that are listed
// explicitly in paths are never flagged.
func markUnrelated(files []file, paths []string) {
	for i, f := range files {
		named := slices.ContainsFunc(paths, func(path string) bool { return filepath.Clean(path) == filepath.Clean(f.path) })
		files[i].fromOtherTool = !named && isUnrelated(f.content)
	}
}

// isUnrelated reports whether a file has valid YAML documents, none of which is a resource or another router's configuration.
func isUnrelated(content []byte) bool {
	found := false
	for doc, problem := range documentsIn("", content) {
		if problem != nil || valueOf(doc.Node, "kind").Value != "" || valueOf(doc.Node, "apiVersion").Value != "" || detectOtherRouterFormat(doc.Node) != "" {
			return false
		}
		found = true
	}
	return found
}
