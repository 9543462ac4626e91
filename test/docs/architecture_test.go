package docs

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Each file, method and type that docs/architecture.md names exists, and each method is in the file that the page gives for it.
func TestArchitectureNamesWhatExists(t *testing.T) {
	page, err := os.ReadFile("architecture.md")
	if err != nil {
		t.Fatal(err)
	}
	var files []string
	contents := map[string]string{}
	var source strings.Builder
	for _, dir := range []string{"../api", "../cmd", "../controllers", "../router", "../hack", "../internal", "../test"} {
		if err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
			if err != nil || e.IsDir() || !strings.HasSuffix(path, ".go") {
				return err
			}
			file := strings.TrimPrefix(filepath.ToSlash(path), "..")
			content, err := os.ReadFile(path)
			files, contents[file] = append(files, file), string(content)
			source.Write(content)
			return err
		}); err != nil {
			t.Fatal(err)
		}
	}
	code, named := source.String(), 0
	for _, quoted := range regexp.MustCompile("`[^`\n]+`").FindAllString(string(page), -1) {
		name := strings.Trim(quoted, "`")
		switch {
		case regexp.MustCompile(`^[\w./-]+\.go$`).MatchString(name):
			if !slices.ContainsFunc(files, func(f string) bool { return strings.HasSuffix(f, "/"+name) }) {
				t.Errorf("architecture.md names the file %s, which does not exist", name)
			}
		case regexp.MustCompile(`^[A-Za-z]+\.[A-Za-z]+$`).MatchString(name):
			of, member, _ := strings.Cut(name, ".")
			if strings.Contains("yaml md json warnings error", member) {
				continue
			}
			method := regexp.MustCompile(`func \(\w+ \*?` + of + `\) ` + member + `\(`)
			if !method.MatchString(code) && !regexp.MustCompile(`\b`+of+`\.`+member+`\b`).MatchString(code) {
				t.Errorf("architecture.md names %s, which does not exist", name)
			}
		case strings.HasPrefix(name, "Test"):
			if !strings.Contains(code, "func "+strings.TrimSuffix(name, "…")) {
				t.Errorf("architecture.md names %s, which does not exist", name)
			}
		default:
			continue
		}
		named++
	}
	for _, m := range regexp.MustCompile("`(\\w+)\\.(\\w+)`(?:\\s+\\(|\\s+in\\s+)`([\\w/]+\\.go)`").FindAllStringSubmatch(string(page), -1) {
		declared := regexp.MustCompile(`(?m)^func (\(\w+ \*?` + m[1] + `\) )?` + m[2] + `\(`)
		if !slices.ContainsFunc(files, func(f string) bool { return strings.HasSuffix(f, "/"+m[3]) && declared.MatchString(contents[f]) }) {
			t.Errorf("%s.%s is not in %s", m[1], m[2], m[3])
		}
	}
	if named < 50 {
		t.Errorf("only %d names were found on the page, want at least 50", named)
	}
}
