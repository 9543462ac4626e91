package ui

import (
	"bufio"
	"bytes"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/wamp-operator/wamp-operator/internal/testing/testproc"
	"github.com/wamp-operator/wamp-operator/router"
)

const chatSource = "../../examples/guides/browser"

// A user of docs/browser.md logs in, chats, reloads the page and logs out. The page has another port than the router,
// so its HTTP request needs CORS.
func TestBrowserGuide(t *testing.T) {
	t.Parallel()
	dev, err := router.StartDev(router.DevConfig{
		Replicas: 1, Listen: "127.0.0.1:0", Documents: []string{chatSource + "/realm.yaml"},
		Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	defer dev.Close()
	if err := dev.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	address := dev.Routers[0].Address()
	startChatBackend(t, address)

	b := open(t, 800, 600)
	shows := func(text string) {
		t.Helper()
		b.await(time.Now(), text, fmt.Sprintf("document.body.innerText.includes(%q)", text))
	}
	logIn := func(password string) {
		t.Helper()
		shows("Log in")
		b.filter("[name=user]", "ann")
		b.filter("[name=password]", password)
		b.click("button", "Log in")
	}
	site := serveChatPage(t, address)
	b.do(chromedp.Navigate(site))
	logIn("guess")
	shows("failed: com.auth.wrong_password")
	logIn("sesame")
	shows("Send")
	b.filter("[name=text]", "Hello")
	b.click("button", "Send")
	shows("ann: Hello")

	b.do(chromedp.Navigate(site))
	shows("Log out")
	token := value[string](b, "sessionStorage.token")
	b.click("button", "Log out")
	shows("Log in")

	// Logging out also revokes the token in the backend, so restoring it in the browser does not log the user in.
	value[string](b, fmt.Sprintf("sessionStorage.token = %q", token))
	b.do(chromedp.Navigate(site))
	shows("Log in")
}

// chatCommand returns a command that runs in the example's folder, and finds wamp-service without npm install.
func chatCommand(t *testing.T, name string, arguments ...string) *exec.Cmd {
	t.Helper()
	source, err := filepath.Abs("../../clients/javascript")
	if err != nil {
		t.Fatal(err)
	}
	modules := t.TempDir()
	if err := os.Symlink(source, filepath.Join(modules, "wamp-service")); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), name, arguments...)
	cmd.Dir = chatSource
	cmd.Env = append(os.Environ(), "NODE_PATH="+modules)
	return cmd
}

// startChatBackend starts the backend, and waits until it has registered its procedures.
func startChatBackend(t *testing.T, address string) {
	t.Helper()
	backend := chatCommand(t, "node", "backend.js")
	backend.Env = append(backend.Env, "WAMP_ADDRESS=ws://"+address+"/ws", "WAMP_SILENCE_TIMEOUT=300")
	process := testproc.StartFor(t, backend, testproc.Options{Output: true, Combined: true})
	defer time.AfterFunc(patience, func() { _ = process.Kill() }).Stop()
	for lines := bufio.NewScanner(process.Output); lines.Scan(); {
		t.Log(lines.Text())
		if strings.Contains(lines.Text(), "ready (") {
			return
		}
	}
	t.Fatal("the backend did not become ready")
}

// serveChatPage bundles the page for the router at an address, and returns the page's URL.
func serveChatPage(t *testing.T, address string) string {
	t.Helper()
	bundler := chatCommand(t, "../../../clients/node_modules/.bin/esbuild", "--bundle", "--format=esm", "page.js")
	bundler.Stderr = t.Output()
	script, err := bundler.Output()
	if err != nil {
		t.Fatal(err)
	}
	_, port, err := net.SplitHostPort(address)
	if err != nil {
		t.Fatal(err)
	}
	script = bytes.ReplaceAll(script, []byte(":8080"), []byte(":"+port))
	// Raise the client's silence timeout, because a busy machine can exceed the default.
	script = bytes.Replace(script, []byte("Service({ address"), []byte("Service({ silenceTimeout: 300000, address"), 1)
	files := http.NewServeMux()
	files.Handle("/", http.FileServer(http.Dir(chatSource)))
	files.HandleFunc("/page.js", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/javascript")
		_, _ = w.Write(script)
	})
	server := httptest.NewServer(files)
	t.Cleanup(server.Close)
	return server.URL
}
