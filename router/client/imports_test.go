package client_test

import (
	"os/exec"
	"strings"
	"testing"
)

// Programs that use this package get nothing of Kubernetes, nor of the router beyond messages and connections.
func TestImports(t *testing.T) {
	const own = "github.com/wamp-operator/wamp-operator/router/"
	allowed := []string{
		own + "client", own + "transport", own + "wamp",
		own + "internal/base/backlog", own + "internal/base/budget", own + "internal/base/password", own + "internal/base/socket", own + "internal/base/turns",
		own + "internal/base/eventloop", own + "internal/base/scan", own + "internal/base/position", own + "internal/base/liveness",
		"github.com/gobwas/httphead", "github.com/gobwas/ws", "github.com/philhofer/fwd", "github.com/tinylib/msgp/msgp", "github.com/x448/float16",
		"golang.org/x/crypto", "golang.org/x/net/idna", "golang.org/x/sys", "golang.org/x/text",
	}
	out, err := exec.Command("go", "list", "-deps", "-f", "{{if not .Standard}}{{.ImportPath}}{{end}}", ".").Output()
	if err != nil {
		t.Fatal(err)
	}
	found := strings.Fields(string(out))
	if len(found) < 10 {
		t.Errorf("only %d packages were found", len(found))
	}
	for _, path := range found {
		fits := false
		for _, a := range allowed {
			fits = fits || path == a || strings.HasPrefix(path, a+"/") && !strings.HasPrefix(a, own)
		}
		if !fits {
			t.Errorf("the client depends on %s", path)
		}
	}
}
