package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// licensesFile is the name of the file with the dependencies' licenses, in the release folder and in the images.
const licensesFile = "THIRD_PARTY_LICENSES.txt"

// licenseName matches the names of license and notice files.
var licenseName = regexp.MustCompile(`(?i)^(licen[cs]e|copying|notice)([-._].*)?$`)

// licenses writes the licenses of all modules that the programs are built from, and of Go.
func (r *release) licenses() error {
	used := map[string]bool{}
	for _, program := range programs {
		infos, err := r.buildInfos(program)
		if err != nil {
			return err
		}
		for _, info := range infos {
			for _, m := range modules(info) {
				used[m.Path+"@"+m.Version] = true
			}
		}
	}
	folders, err := moduleDirs()
	if err != nil {
		return err
	}
	var text bytes.Buffer
	fmt.Fprintf(&text, "The programs of wamp-operator are built from these modules, under these licenses.\n")
	root, err := exec.Command("go", "env", "GOROOT").Output() // runtime.GOROOT is empty in a build with -trimpath
	if err != nil {
		return fmt.Errorf("finding the license of Go: %w", err)
	}
	goLicense := filepath.Join(strings.TrimSpace(string(root)), "LICENSE")
	if data, err := os.ReadFile(goLicense); err == nil {
		fmt.Fprintf(&text, "\n==== Go, LICENSE\n\n%s", data)
	} else { // some distributions move the file
		fmt.Fprintf(os.Stderr, "release: warning: %s lacks the license of Go: %v\n", licensesFile, err)
	}
	for _, module := range slices.Sorted(maps.Keys(used)) {
		folder, ok := folders[module]
		if !ok {
			return fmt.Errorf("module %s is in a program and not in go.mod", module)
		}
		entries, err := os.ReadDir(folder)
		if err != nil {
			return err
		}
		n := 0
		for _, e := range entries {
			if e.IsDir() || !licenseName.MatchString(e.Name()) {
				continue
			}
			data, err := os.ReadFile(filepath.Join(folder, e.Name()))
			if err != nil {
				return err
			}
			fmt.Fprintf(&text, "\n==== %s, %s\n\n%s\n", module, e.Name(), bytes.TrimSpace(data))
			n++
		}
		if n == 0 {
			return fmt.Errorf("module %s has no license in %s: it cannot be passed on", module, folder)
		}
	}
	return os.WriteFile(filepath.Join(r.out, licensesFile), text.Bytes(), 0o644)
}

// moduleDirs returns a map from each module's PATH@VERSION to its source directory.
func moduleDirs() (map[string]string, error) {
	cmd := exec.Command("go", "list", "-m", "-json", "all")
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("listing modules: %w", err)
	}
	folders := map[string]string{}
	list := json.NewDecoder(bytes.NewReader(out))
	for {
		var m struct {
			Path, Version, Dir string
			Replace            *struct{ Path, Version, Dir string }
		}
		if err := list.Decode(&m); errors.Is(err, io.EOF) {
			return folders, nil
		} else if err != nil {
			return nil, err
		}
		if m.Replace != nil {
			m.Path, m.Version, m.Dir = m.Replace.Path, m.Replace.Version, m.Replace.Dir
		}
		folders[m.Path+"@"+m.Version] = m.Dir
	}
}
