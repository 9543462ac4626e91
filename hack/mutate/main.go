// Command mutate checks that the tests of a package notice small changes of its conditions. It negates or drops each operand
// of each condition, and shifts each comparison, one at a time. The source files stay as they are.
//
//	go run ./hack/mutate DIRECTORY [FLAGS OF THE TESTS]
//
// Each such change is a mutant, and a survivor if the tests still pass. The command fails if the tests catch less than 95 %
// of the mutants, or if the survivors differ from the list in the package's testdata/survivors.txt. Each paragraph of that
// file has a reason, in lines that begin with "#", and the mutants that the reason explains.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"go/build"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

const (
	minPercent = 95
	// testTimeout ends a test run in which the mutated code loops for ever.
	testTimeout = "2m"
)

// selector is the source of a file that is added to the tested package. It reads the number of the active mutant from
// $MUTANT.
const selector = `package %s

import (
	"os"
	"strconv"
)

var selectedMutant, _ = strconv.Atoi(os.Getenv("MUTANT"))

func mutated(n int) bool { return n == selectedMutant }
`

func main() {
	if len(os.Args) < 2 {
		fmt.Fprintln(os.Stderr, "usage: mutate DIRECTORY [FLAGS OF THE TESTS]")
		os.Exit(2)
	}
	err := run(os.Args[1], os.Args[2:])
	if err != nil {
		fmt.Fprintln(os.Stderr, "mutate:", err)
		os.Exit(1)
	}
}

func run(dir string, flags []string) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	listed, err := readSurvivors(filepath.Join(dir, "testdata", "survivors.txt"))
	if err != nil {
		return err
	}
	work, err := os.MkdirTemp("", "mutate")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(work) }()
	binary, mutants, err := compile(dir, work)
	if err != nil {
		return err
	}
	test := func(number int) ([]byte, error) {
		command := exec.Command(binary, append([]string{"-test.failfast", "-test.timeout=" + testTimeout}, flags...)...)
		command.Dir = dir
		command.Env = append(os.Environ(), fmt.Sprint("MUTANT=", number))
		return command.CombinedOutput()
	}
	output, err := test(0)
	if err != nil {
		return fmt.Errorf("the tests fail without a mutant: %w\n%s", err, output)
	}
	var survivors []mutant
	for i, m := range mutants {
		_, err := test(i + 1)
		if err == nil {
			survivors = append(survivors, m)
		}
	}
	fmt.Printf("the tests catch %d of %d mutants\n", len(mutants)-len(survivors), len(mutants))
	return checkSurvivors(len(mutants), survivors, listed)
}

// compile builds the tests of a package with all mutants, in the directory work.
func compile(dir, work string) (binary string, mutants []mutant, err error) {
	p, err := build.ImportDir(dir, 0)
	if err != nil {
		return "", nil, err
	}
	r := &rewriter{files: token.NewFileSet()}
	sources := map[string]string{"mutated.go": fmt.Sprintf(selector, p.Name)}
	for _, name := range p.GoFiles {
		source, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			return "", nil, err
		}
		sources[name], err = r.rewrite(name, string(source))
		if err != nil {
			return "", nil, err
		}
	}
	overlay, err := writeOverlay(dir, work, sources)
	if err != nil {
		return "", nil, err
	}
	binary = filepath.Join(work, "mutants.test")
	command := exec.Command("go", "test", "-c", "-vet=off", "-overlay", overlay, "-o", binary)
	command.Dir = dir
	output, err := command.CombinedOutput()
	if err != nil {
		return "", nil, fmt.Errorf("compiling the mutants: %w\n%s", err, output)
	}
	return binary, r.mutants, nil
}

// writeOverlay writes sources, which maps file names to contents, to work. It returns the path of a file for `go test
// -overlay`, which substitutes them for the files in dir.
func writeOverlay(dir, work string, sources map[string]string) (string, error) {
	replace := map[string]string{}
	for name, source := range sources {
		path := filepath.Join(work, name)
		replace[filepath.Join(dir, name)] = path
		err := os.WriteFile(path, []byte(source), 0o600)
		if err != nil {
			return "", err
		}
	}
	content, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	overlay := filepath.Join(work, "overlay.json")
	return overlay, os.WriteFile(overlay, content, 0o600)
}

// readSurvivors returns the names of the mutations that the tests are known to miss.
func readSurvivors(path string) (names []string, err error) {
	content, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	for line := range strings.Lines(string(content)) {
		line = strings.TrimSpace(line)
		if line != "" && line[0] != '#' {
			names = append(names, line)
		}
	}
	return names, err
}

// checkSurvivors returns an error if the tests missed too many mutants, or if the missed mutants differ from listed.
func checkSurvivors(total int, survivors []mutant, listed []string) error {
	var errs []error
	if 100*(total-len(survivors)) < minPercent*total {
		errs = append(errs, fmt.Errorf("the tests catch less than %d %% of the mutants", minPercent))
	}
	for _, m := range survivors {
		at := slices.Index(listed, m.name)
		if at < 0 {
			errs = append(errs, fmt.Errorf("%v: survived: %s", m.position, m.name))
			continue
		}
		listed = slices.Delete(listed, at, at+1)
	}
	for _, name := range listed {
		errs = append(errs, fmt.Errorf("listed, but no survivor: %s", name))
	}
	return errors.Join(errs...)
}
