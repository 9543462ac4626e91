package docs

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// oddFolder has characters at which make or the shell would split a path.
const oddFolder = "front part's (copy)"

// makefileCopy is a checkout in oddFolder that has only the makefiles, and a home folder beside it.
type makefileCopy struct {
	dir     string
	env     []string
	targets []string
}

func copyMakefiles(t *testing.T) makefileCopy {
	t.Helper()
	top := t.TempDir()
	c := makefileCopy{
		dir: filepath.Join(top, oddFolder, "checkout"),
		env: []string{"HOME=" + filepath.Join(top, oddFolder, "home"), "PATH=" + top + ":" + os.Getenv("PATH")},
	}
	write := func(path, content string) {
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	write(filepath.Join(top, "go"), "#!/bin/sh\n")
	target := regexp.MustCompile(`(?m)^([a-z][a-z0-9/-]*):`)
	for _, pattern := range []string{
		"Makefile", "*/*.mk", "hack/tools/go.*", "charts/*/Chart.yaml",
		"*/package-lock.json", "*/*/package-lock.json", "test/*/*/package-lock.json",
	} {
		names, err := fs.Glob(os.DirFS(".."), pattern)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range names {
			content := read(t, "../"+name)
			// make executes lines that contain $(MAKE) even in a dry run, so replace that variable.
			write(filepath.Join(c.dir, name), strings.ReplaceAll(content, "$(MAKE)", "make"))
			if name == "Makefile" || filepath.Ext(name) == ".mk" {
				for _, found := range target.FindAllStringSubmatch(content, -1) {
					c.targets = append(c.targets, found[1])
				}
			}
		}
	}
	suites, err := fs.Glob(os.DirFS(".."), "test/*/*")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range suites {
		write(filepath.Join(c.dir, filepath.Dir(name), "present"), "")
	}
	return c
}

// dryRun returns the commands that make would run, and its warnings.
func (c makefileCopy) dryRun(t *testing.T, arguments ...string) (string, error) {
	t.Helper()
	command := exec.CommandContext(t.Context(), "make", append([]string{"--dry-run"}, arguments...)...)
	command.Dir = c.dir
	command.Env = c.env
	out, err := command.CombinedOutput()
	return string(out), err
}

// Each make target quotes the user's paths. The shell would split an unquoted path, and rm would remove the wrong folder.
func TestEachTargetQuotesTheUsersPaths(t *testing.T) {
	t.Parallel()
	c := copyMakefiles(t)
	variables := []string{"LEVEL=long", "FUZZ_TARGETS=any", "DIST=~/dist", "KUBECONFIG=~/config"}
	out, err := c.dryRun(t, append(variables, c.targets...)...)
	if err != nil {
		t.Fatalf("make --dry-run failed: %v\n%s", err, out)
	}
	quoted := regexp.MustCompile(`([ \t=(-]|^)'/[^']*/front part'\\''s \(copy\)/[^']*'`)
	if !quoted.MatchString(out) {
		t.Fatalf("no command has a quoted path:\n%s", out)
	}
	piece := regexp.MustCompile(`\d/front|\(copy\)|warning:`)
	for line := range strings.Lines(out) {
		if piece.MatchString(quoted.ReplaceAllString(line, " ")) {
			t.Errorf("a path is split in: %s", line)
		}
	}
}

func TestTargetsRefuseAnEmptyPath(t *testing.T) {
	t.Parallel()
	c := copyMakefiles(t)
	for _, arguments := range [][]string{{"release", "DIST="}, {"packages", "DIST="}, {"docs", "HOME="}, {"images", "HOME="}, {"test", "HOME="}} {
		out, err := c.dryRun(t, arguments...)
		if err == nil || !strings.Contains(out, " is empty: set it to a path") {
			t.Errorf("make %s returned %v, want an error about the empty path:\n%s", arguments, err, out)
		}
	}
}
