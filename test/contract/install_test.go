package contract

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// archives returns a folder with the packages as make release builds them.
var archives = sync.OnceValues(func() (string, error) {
	program, err := goBuild("packages", "../..", "./hack/packages")
	if err != nil {
		return "", err
	}
	dir := filepath.Join(scratch, "dist")
	command := exec.Command(program, "-clients", "../../clients", "-version", "1.2.3-rc.1", "-out", dir)
	command.Stderr = os.Stderr
	return dir, command.Run()
})

func run(t *testing.T, dir string, command ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
	cmd.Dir = dir
	cmd.Env = cleanEnv()
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("running %s: %v\n%s", command, err, out)
	}
	return string(out)
}

// serveExample copies the example's service and caller into a project, runs them, and waits for the caller's first result.
func serveExample(t *testing.T, project, interpreter, example string) {
	t.Helper()
	f := newFixture(t)
	f.start(setup{})
	var caller *process
	for _, program := range []string{"service", "caller"} {
		source, err := os.ReadFile("../../examples/" + strings.Replace(example, "*", program, 1))
		must.Succeed(t, err)
		file := filepath.Join(project, program+filepath.Ext(example))
		must.Succeed(t, os.WriteFile(file, source, 0o600))
		caller = startProcess(t, program, []string{interpreter, file}, f.settings(program)...)
	}
	caller.awaitOutput("Hello world, from service")
}

// newVirtualenv creates .venv in a project, and returns its interpreter. It sees the packages of the newest Python, since only that one
// has all dependencies of the package.
func newVirtualenv(t *testing.T, project string) string {
	t.Helper()
	if *pythonNewest == "" {
		testrun.Missing(t, "no interpreter is given; make test-contract installs one")
	}
	run(t, project, *pythonNewest, "-m", "venv", "--system-site-packages", "--without-pip", ".venv")
	return filepath.Join(project, ".venv", "bin", "python")
}

// describeInstalled prints what pip has installed, apart from the version.
const describeInstalled = `
import re
from importlib.metadata import distribution
d = distribution("wamp-service")
print(sorted(str(f) for f in d.files if f.parts[0] == "wamp_service" and f.suffix != ".pyc"))
for field in "Name", "Summary", "Classifier", "Requires-Python", "Provides-Extra":
    print(field, d.metadata.get_all(field))
# Tools differ in the spaces, parentheses, quotes and order of a requirement.
print([sorted(re.findall(r"[<>=]*[\w.]+", requirement)) for requirement in d.requires])
`

// The Python package installs from its wheel and from a git URL, with the same result. Its dependencies and setuptools
// come from the interpreter, so that the test needs no package index.
func TestInstallPython(t *testing.T) {
	t.Parallel()
	repository := t.TempDir()
	must.Succeed(t, os.CopyFS(filepath.Join(repository, "clients", "python"), os.DirFS("../../clients/python")))
	run(t, repository, "git", "init", "--quiet")
	run(t, repository, "git", "add", ".")
	run(t, repository, "git", "-c", "user.name=test", "-c", "user.email=test@example.invalid", "-c", "commit.gpgsign=false", "commit", "--quiet", "-m", "test")

	var described []string
	for _, source := range []string{
		filepath.Join(built(t, archives), "wamp_service-1.2.3rc1-py3-none-any.whl"),
		"git+file://" + repository + "#subdirectory=clients/python",
	} {
		project := t.TempDir()
		interpreter := newVirtualenv(t, project)
		run(t, project, interpreter, "-m", "pip", "install", "--no-index", "--no-build-isolation", "--no-cache-dir", source)
		described = append(described, run(t, project, interpreter, "-c", describeInstalled))
		serveExample(t, project, interpreter, "python/*.py")
	}
	if described[0] != described[1] {
		t.Errorf("the wheel has\n%s\nand setuptools makes\n%s", described[0], described[1])
	}
}

// javascriptProject copies a folder out of the checkout, and installs the archive of the package there.
func javascriptProject(t *testing.T, source string) string {
	t.Helper()
	project := t.TempDir()
	files, err := os.ReadDir(source)
	must.Succeed(t, err)
	for _, file := range files {
		if file.Type().IsRegular() {
			content, err := os.ReadFile(filepath.Join(source, file.Name()))
			must.Succeed(t, err)
			must.Succeed(t, os.WriteFile(filepath.Join(project, file.Name()), content, 0o600))
		}
	}
	must.Succeed(t, os.WriteFile(filepath.Join(project, "package.json"), []byte("{}"), 0o600))
	run(t, project, "npm", "install", "--prefer-offline", "--ignore-scripts", "--no-audit", "--no-fund",
		filepath.Join(built(t, archives), "wamp-service-1.2.3-rc.1.tgz"))
	return project
}

// installed returns the absolute path of name in newestModules.
func installed(t *testing.T, name string) string {
	t.Helper()
	path, err := filepath.Abs(filepath.Join(newestModules, name))
	must.Succeed(t, err)
	return path
}

// The JavaScript package installs from its archive, for CommonJS, ES modules and strict TypeScript with zod. npm cannot
// install a subdirectory of a git repository.
func TestInstallJavaScript(t *testing.T) {
	t.Parallel()
	project := javascriptProject(t, "testdata/typescript")
	run(t, project, "node", "--input-type=module", "-e", "import { ApplicationError, CallError, Result, Service, run } from 'wamp-service'")
	serveExample(t, project, "node", "javascript/*.js")

	must.Succeed(t, os.Symlink(installed(t, "zod"), filepath.Join(project, "node_modules", "zod")))
	run(t, project, installed(t, ".bin/tsc"), "--strict", "--module", "nodenext", "--skipDefaultLibCheck", "shop.mts")
	f := newFixture(t)
	f.start(setup{})
	shop := startProcess(t, "shop", []string{"node", filepath.Join(project, "shop.mjs")}, f.settings("shop")...)
	if shop.exitCode() != 0 || !strings.HasPrefix(shop.output(), "200 6 wamp.error.invalid_argument: args.0.quantity: ") {
		t.Error("the TypeScript program failed, or did not print its two results and the validation error")
	}
}
