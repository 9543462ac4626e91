package contract

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"syscall"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
)

// postgres is a PostgreSQL server that listens only on a Unix socket in its folder.
type postgres struct {
	t   *testing.T
	dir string
}

func newPostgres(t *testing.T) *postgres {
	t.Helper()
	p := &postgres{t: t, dir: t.TempDir()}
	run(t, p.dir, p.command("initdb", "--no-sync", "--no-locale", "--encoding=UTF8", "--auth=trust", "--username=test")...)
	return p
}

// command returns the command line for a PostgreSQL program, which is installed beside the newest Python. Under root it uses
// unshare, because PostgreSQL refuses to run as root.
func (p *postgres) command(name string, arguments ...string) []string {
	command := append([]string{filepath.Join(filepath.Dir(*pythonNewest), name), "-D", p.dir}, arguments...)
	if os.Geteuid() == 0 {
		return append([]string{"unshare", "--map-user=nobody"}, command...)
	}
	return command
}

// runWithServer starts the server, runs do, and stops the server, which closes all its connections.
func (p *postgres) runWithServer(do func()) {
	p.t.Helper()
	server := startProcess(p.t, "postgres", p.command("postgres", "-k", p.dir, "-h", "", "-F"))
	server.awaitLog("ready to accept connections")
	defer server.exitCode()
	defer server.signal(syscall.SIGINT)
	do()
}

// awaitLog waits until the log matches a regular expression, and returns the match.
func (p *process) awaitLog(pattern string) string {
	p.t.Helper()
	wanted := regexp.MustCompile(pattern)
	testwait.Poll(p.t, patience, pollInterval, p.name+" to log "+pattern, func() bool { return !p.Running() || wanted.MatchString(p.log()) })
	if !p.Running() {
		p.t.Fatalf("%s exited while the test waited for its log", p.name)
	}
	return wanted.FindString(p.log())
}

// expectBody checks that a GET of url returns the body want.
func expectBody(t *testing.T, url, want string) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	must.Succeed(t, err)
	response, err := (&http.Client{Timeout: patience}).Do(request)
	must.Succeed(t, err)
	defer func() { _ = response.Body.Close() }()
	body, err := io.ReadAll(response.Body)
	must.Succeed(t, err)
	if string(body) != want {
		t.Errorf("%s answers %s with %q, want %q", url, response.Status, body, want)
	}
}

// A Django service survives a restart of its database with the hooks from the manual, and fails without them.
func TestDjangoDatabase(t *testing.T) {
	t.Parallel()
	project, interpreter := pythonProject(t, "database")
	database := newPostgres(t)
	f := newFixture(t)
	f.start(setup{})
	for _, name := range []string{"hooked", "bare"} {
		env := append(f.settings(name), "PGHOST="+database.dir, "PGUSER=test")
		startProcess(t, name, []string{interpreter, filepath.Join(project, "app.py")}, env...).awaitLog(`ready \(`)
	}
	caller := f.peer(0)
	expectAnswers := func(want ...int) {
		t.Helper()
		procedures := []string{"com.hooked.query", "com.hooked.async_query", "com.bare.query", "com.bare.async_query"}
		got := make([]int, len(procedures))
		for i, procedure := range procedures {
			for range 10 {
				if _, err := caller.Call(t.Context(), procedure); err == nil {
					got[i]++
				}
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("of 10 calls of %v, %v have succeeded, want %v", procedures, got, want)
		}
	}
	database.runWithServer(func() { expectAnswers(10, 10, 10, 10) })
	database.runWithServer(func() {
		expectAnswers(10, 10, 0, 0)

		// Django does not support ASGI lifespan events, so the first request to an async view starts the Service.
		command := []string{interpreter, "-m", "uvicorn", "--app-dir", project, "--host", f.ip, "--port=0", "app:application"}
		site := startProcess(t, "uvicorn", command, f.settings("site")...)
		expectBody(t, site.awaitLog(`http://[\d.]+:\d+`), "42")
	})
}
