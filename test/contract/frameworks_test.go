package contract

import (
	"encoding/json"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
)

// pythonProject copies a directory of testdata to a temporary project, and installs the wheel with its pydantic extra there.
// The web frameworks come from the newest Python's environment. It returns the project's directory and interpreter.
func pythonProject(t *testing.T, name string) (project, interpreter string) {
	t.Helper()
	project = t.TempDir()
	must.Succeed(t, os.CopyFS(project, os.DirFS(filepath.Join("testdata", name))))
	interpreter = newVirtualenv(t, project)
	wheel := filepath.Join(built(t, archives), "wamp_service-1.2.3rc1-py3-none-any.whl")
	if out := run(t, project, interpreter, "-m", "pip", "install", "--no-index", "--no-cache-dir", wheel+"[pydantic]"); strings.Contains(out, "does not provide") {
		t.Errorf("the wheel lacks its extra:\n%s", out)
	}
	return project, interpreter
}

// A Service works in a FastAPI application whose tests each enter the lifespan again, in a new event loop.
func TestFastAPI(t *testing.T) {
	t.Parallel()
	project, interpreter := pythonProject(t, "fastapi")
	f := newFixture(t)
	f.start(setup{})
	pytest := startProcess(t, "pytest", []string{interpreter, "-m", "pytest", "--quiet", project}, f.settings("app")...)
	if code := pytest.exitCode(); code != 0 || !strings.Contains(pytest.output(), "3 passed") {
		t.Errorf("pytest exited with %d, want status 0 and 3 passed tests", code)
	}

	beside := startProcess(t, "daphne", []string{interpreter, "-c", "import daphne.server, wamp_service"})
	if beside.exitCode() == 0 || !strings.Contains(beside.log(), "use uvicorn or gunicorn") {
		t.Error("importing wamp_service after daphne did not fail with the advice to use uvicorn or gunicorn")
	}
}

// Gunicorn workers that are forked from a process with a running Service can make calls. So can a worker that replaces another.
func TestFlask(t *testing.T) {
	t.Parallel()
	project, interpreter := pythonProject(t, "flask")
	f := newFixture(t)
	f.command, f.env = python(t, *pythonOldest)
	f.start(setup{})
	f.service("one")
	command := []string{
		interpreter, "-m", "gunicorn", "--preload", "--no-control-socket", "--timeout=0", "--graceful-timeout=600",
		"--chdir", project, "--bind", net.JoinHostPort(f.ip, "0"), "app:app",
	}
	gunicorn := startProcess(t, "gunicorn", command, f.settings("app")...)
	listening := regexp.MustCompile(`Listening at: (\S+)`)
	testwait.Poll(t, patience, pollInterval, "gunicorn to listen", func() bool { return listening.MatchString(gunicorn.log()) || !gunicorn.Running() })
	if !gunicorn.Running() {
		t.Fatal("gunicorn has exited")
	}
	defer gunicorn.stop()

	fetch := func(path string) []byte {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, listening.FindStringSubmatch(gunicorn.log())[1]+path, nil)
		must.Succeed(t, err)
		response, err := (&http.Client{Timeout: patience}).Do(request)
		must.Succeed(t, err)
		defer func() { _ = response.Body.Close() }()
		body, err := io.ReadAll(response.Body)
		must.Succeed(t, err)
		return body
	}
	if body := fetch("/count"); string(body) != "1\n2\n3\n" {
		t.Errorf("GET /count returned %q, want the lines 1, 2 and 3", body)
	}
	get := func() (worker int) {
		body := fetch("/")
		var got struct {
			PID  int
			Args []string
		}
		if json.Unmarshal(body, &got) != nil || !slices.Equal(got.Args, []string{"preloaded", "worker"}) {
			t.Fatalf("response = %s, want JSON with the arguments [preloaded worker]", body)
		}
		return got.PID
	}
	first := get()
	must.Succeed(t, syscall.Kill(first, syscall.SIGTERM))
	testwait.Poll(t, patience, pollInterval, "another worker", func() bool { return strings.Count(gunicorn.log(), "Booting worker") > 1 })
	if get() == first {
		t.Error("the first worker still answers")
	}
	if log := gunicorn.log(); strings.Contains(log, "Traceback") || strings.Contains(log, "not connected") {
		t.Error("gunicorn logged a traceback or a lost connection")
	}
}
