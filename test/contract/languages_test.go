package contract

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// These flags default to environment variables that make test-contract sets.
var (
	routerFlag   = flag.String("router", os.Getenv("TEST_ROUTER"), "the program wamp-router; by default it is built")
	pythonOldest = flag.String("python-oldest", cmp.Or(os.Getenv("TEST_OLDEST_PYTHON"), "/usr/bin/python3"), "a Python with the oldest supported Autobahn")
	pythonNewest = flag.String("python-newest", os.Getenv("TEST_NEWEST_PYTHON"), "a Python with the newest Autobahn, all other dependencies, pip and venv")
)

// scratch is the temporary directory for programs and packages that are built once for all tests.
var scratch string

func TestMain(m *testing.M) {
	// Run many scenarios in parallel, since they mostly wait for leases, restarts and back-offs.
	testrun.Parallel(10)
	dir, err := os.MkdirTemp("", "contract-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	scratch = dir
	status := m.Run()
	_ = os.RemoveAll(dir)
	os.Exit(status)
}

// language describes how to run the suite's test program with one client package.
type language struct {
	name string
	// variant reports that another entry runs the same program with another version of its library, or another serializer.
	variant bool
	// prepare returns the test program's command line and environment. The caller appends the role, "service" or "caller".
	prepare func(t *testing.T) (command, env []string)
}

var languages = []language{
	{name: "python", prepare: func(t *testing.T) ([]string, []string) { return python(t, *pythonOldest) }},
	{name: "javascript", prepare: func(t *testing.T) ([]string, []string) { return javascript(t, newestModules) }},
	{name: "go", prepare: func(t *testing.T) ([]string, []string) { return []string{built(t, goProgram)}, nil }},
	{name: "python-newest", variant: true, prepare: func(t *testing.T) ([]string, []string) { return python(t, *pythonNewest) }},
	{name: "javascript-oldest", variant: true, prepare: func(t *testing.T) ([]string, []string) { return javascript(t, oldestModules) }},
	{name: "javascript-msgpack", variant: true, prepare: func(t *testing.T) ([]string, []string) {
		command, env := javascript(t, newestModules)
		return command, append(env, "WAMP_SERIALIZER=msgpack")
	}},
}

// family returns the language's name without its variant.
func (l language) family() string {
	family, _, _ := strings.Cut(l.name, "-")
	return family
}

// program is like prepare, but for another program in programs/. buildGo builds its Go version.
func (l language) program(t *testing.T, name string, buildGo func() (string, error)) (command, env []string) {
	t.Helper()
	if l.family() == "go" {
		return []string{built(t, buildGo)}, nil
	}
	command, env = l.prepare(t)
	script := &command[len(command)-1]
	*script = filepath.Join("programs", name+filepath.Ext(*script))
	return command, env
}

// These directories hold the tested versions of the npm dependencies. make test-contract installs them.
const (
	newestModules = "../../clients/node_modules"
	oldestModules = "oldest/node_modules"
)

func python(t *testing.T, interpreter string) (command, env []string) {
	t.Helper()
	if interpreter == "" {
		testrun.Missing(t, "no interpreter is given; make test-contract installs one")
	}
	return []string{interpreter, "-B", "programs/program.py"}, []string{"PYTHONPATH=../../clients/python"}
}

func javascript(t *testing.T, modules string) (command, env []string) {
	t.Helper()
	if _, err := os.Stat(modules); err != nil {
		t.Fatalf("%v: run make test-contract", err)
	}
	return []string{"node", "programs/program.js"}, []string{"NODE_PATH=" + built(t, javascriptPackage) + ":" + modules}
}

// javascriptPackage returns a folder with a copy of the package. A copy finds Autobahn in NODE_PATH, while the original
// would find the one in clients/node_modules.
var javascriptPackage = sync.OnceValues(func() (string, error) {
	dir := filepath.Join(scratch, "modules")
	return dir, os.CopyFS(filepath.Join(dir, "wamp-service"), os.DirFS("../../clients/javascript"))
})

var goProgram = sync.OnceValues(func() (string, error) { return goBuild("program", ".", "./programs/golang") })

var routerProgram = sync.OnceValues(func() (string, error) {
	if *routerFlag != "" {
		return *routerFlag, nil
	}
	return goBuild("wamp-router", "../..", "./cmd/wamp-router")
})

func goBuild(name, module, pkg string) (string, error) {
	program := filepath.Join(scratch, name)
	if out, err := exec.Command("go", "build", "-C", module, "-ldflags=-s -w", "-o", program, pkg).CombinedOutput(); err != nil {
		return "", fmt.Errorf("building %s: %w\n%s", pkg, err, out)
	}
	return program, nil
}

func built(t *testing.T, build func() (string, error)) string {
	t.Helper()
	path, err := build()
	must.Succeed(t, err)
	return path
}
