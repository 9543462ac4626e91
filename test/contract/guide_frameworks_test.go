package contract

import (
	"io"
	"net"
	"net/http"
	"strings"
	"syscall"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/routerproc"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
)

// Each application of docs/clients.md gets its answer from the stock service, and ends at SIGTERM.
func TestFrameworksGuide(t *testing.T) {
	t.Parallel()
	const guides = "../../examples/guides/"
	_, pythonEnv := python(t, *pythonNewest)
	f := newFixture(t)
	f.start(setup{documents: guideDocuments(t, guides+"services/stock.yaml")})
	stock := startProcess(t, "stock", []string{*pythonNewest, "-B", guides + "services/stock.py"}, append(f.settings("stock"), pythonEnv...)...)
	testwait.Poll(t, patience, pollInterval, "the stock service", func() bool { return strings.Contains(stock.log(), "ready (procedures") })

	host := routerproc.PrivateHost()
	address := net.JoinHostPort(host, "8000")
	env := append(f.settings("app"),
		"HOST="+host,
		"PYTHONPATH=../../clients/python:"+guides+"frameworks",
		"NODE_PATH="+built(t, javascriptPackage)+":"+newestModules+":express/node_modules",
	)
	for name, command := range map[string][]string{
		"FastAPI": {*pythonNewest, "-B", "-m", "uvicorn", "--host", host, "fastapi_app:app"},
		"Flask":   {*pythonNewest, "-B", "-m", "gunicorn", "--no-control-socket", "--timeout=0", "--bind", address, "flask_app:app"},
		"Express": {"node", guides + "frameworks/express_app.js"},
	} {
		t.Run(name, func(t *testing.T) {
			app := startProcess(t, name, command, env...)
			defer app.exitCode()
			defer app.signal(syscall.SIGTERM)
			if got := firstAnswerOfApp(t, app, "http://"+address+"/prices/lamp"); got != `{"cents":2500}` {
				t.Errorf("GET /prices/lamp returned %s, want 2500 cents", got)
			}
		})
	}
	// Debian's Python has the oldest Twisted, and the other one gets the newest with daphne.
	for name, interpreter := range map[string]string{"OldestTwisted": *pythonOldest, "Twisted": *pythonNewest} {
		t.Run(name, func(t *testing.T) {
			app := startProcess(t, name, []string{interpreter, "-B", guides + "frameworks/twisted_app.py"}, env...)
			if got := awaitResult(t, f.peer(0), "com.quotes.total", "lamp", 2); got != "5000" {
				t.Errorf("the quote for two lamps is %s, want 5000", got)
			}
			app.stop()
			if log := app.log(); log != "" {
				t.Errorf("want an empty log, got\n%s", log)
			}
		})
	}
}

// A process that runs Autobahn on Twisted cannot import the package, and is pointed to the recipe.
func TestImportErrorNamesTheTwistedRecipe(t *testing.T) {
	t.Parallel()
	_, env := python(t, *pythonOldest)
	app := startProcess(t, "app", []string{*pythonOldest, "-B", "-c", "import autobahn.twisted.wamp, wamp_service"}, env...)
	if app.exitCode() == 0 || !strings.Contains(app.log(), "see the manual's docs/clients.md#twisted") {
		t.Errorf("want an ImportError that names the recipe, got\n%s", app.log())
	}
}

// firstAnswerOfApp requests a URL until the application listens, and returns the body.
func firstAnswerOfApp(t *testing.T, app *process, url string) string {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	must.Succeed(t, err)
	var response *http.Response
	testwait.Poll(t, patience, pollInterval, app.name+" to listen", func() bool {
		response, err = (&http.Client{Timeout: patience}).Do(request)
		return err == nil || !app.Running()
	})
	must.Succeed(t, err)
	defer func() { _ = response.Body.Close() }()
	body, err := io.ReadAll(response.Body)
	must.Succeed(t, err)
	return strings.TrimSpace(string(body))
}
