// Command flaws writes copies of the router's files with the defects of flaws.txt, and an overlay.json with which go test
// compiles these copies. The source files stay as they are. It runs in the root of the repository.
//
//	go run ./hack/flaws DIRECTORY
package main

import (
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

const (
	// server is the directory to which the files in flaws.txt are relative.
	server     = "router/internal"
	importFlaw = `import "github.com/wamp-operator/wamp-operator/router/internal/testing/flaw"`
)

//go:embed flaws.txt
var list string

var (
	editSyntax    = regexp.MustCompile(`^(\S+\.go)\n- (.+)\n\+ (.+)$`)
	packageClause = regexp.MustCompile(`(?m)^package \w+`)
)

// edit replaces text, which must occur exactly once in file. "$0" in replacement is that text.
type edit struct {
	file        string
	text        string
	replacement string
}

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: go run ./hack/flaws DIRECTORY")
		os.Exit(2)
	}
	err := writeOverlay(os.Args[1])
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func writeOverlay(directory string) error {
	edits, err := parse(list)
	if err != nil {
		return err
	}
	sources, err := apply(server, edits)
	if err != nil {
		return err
	}
	err = os.MkdirAll(directory, 0o755)
	if err != nil {
		return err
	}
	copies := map[string]string{}
	for file, source := range sources {
		// Without the extension .go, the copies are no package that ./... would match.
		path := filepath.Join(directory, strings.ReplaceAll(file, "/", "-")+".txt")
		copies[filepath.Join(server, file)] = path
		err = os.WriteFile(path, []byte(source), 0o644)
		if err != nil {
			return err
		}
	}
	overlay, err := json.Marshal(map[string]any{"Replace": copies})
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(directory, "overlay.json"), overlay, 0o644)
}

// parse returns the edits in a list that has the format of flaws.txt.
func parse(list string) ([]edit, error) {
	var edits []edit
	for paragraph := range strings.SplitSeq(strings.TrimSpace(list), "\n\n") {
		match := editSyntax.FindStringSubmatch(paragraph)
		switch {
		case match != nil:
			edits = append(edits, edit{file: match[1], text: match[2], replacement: match[3]})
		case strings.Count("\n"+paragraph, "\n#") != strings.Count("\n"+paragraph, "\n"):
			return nil, fmt.Errorf("hack/flaws/flaws.txt: this paragraph is neither an edit nor a comment:\n%s", paragraph)
		}
	}
	return edits, nil
}

// apply returns the edited source of each file below root that has edits. Every line keeps its number. The error lists all
// edits that do not apply.
func apply(root string, edits []edit) (map[string]string, error) {
	sources := map[string]string{}
	var stale []error
	for _, e := range edits {
		source, ok := sources[e.file]
		if !ok {
			content, err := os.ReadFile(filepath.Join(root, e.file))
			if err != nil {
				stale = append(stale, fmt.Errorf("update hack/flaws/flaws.txt: %w", err))
				continue
			}
			source = packageClause.ReplaceAllString(string(content), "$0; "+importFlaw)
		}
		count := strings.Count(source, e.text)
		if count != 1 {
			stale = append(stale, fmt.Errorf("update hack/flaws/flaws.txt: %s contains %q %d times, want once", e.file, e.text, count))
			continue
		}
		sources[e.file] = strings.Replace(source, e.text, strings.ReplaceAll(e.replacement, "$0", e.text), 1)
	}
	return sources, errors.Join(stale...)
}
