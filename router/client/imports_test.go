package client_test

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// The client depends on no Kubernetes package. From the router, it imports only the packages for messages and connections.
func TestImports(t *testing.T) {
	const own = "github.com/wamp-operator/wamp-operator/"
	allowed := []string{
		own + "internal", own + "router/client", own + "router/transport", own + "router/wamp",
		"github.com/goccy/go-json", "github.com/gobwas/httphead", "github.com/gobwas/ws", "github.com/philhofer/fwd", "github.com/tinylib/msgp/msgp", "github.com/segmentio/asm", "github.com/x448/float16",
		"github.com/cenkalti/backoff", "golang.org/x/crypto", "golang.org/x/net/idna", "golang.org/x/sys", "golang.org/x/text",
	}
	for _, path := range list(t, "-deps", "-f", "{{if not .Standard}}{{.ImportPath}}{{end}}", ".") {
		if !slices.ContainsFunc(allowed, func(tree string) bool { return strings.HasPrefix(path+"/", tree+"/") }) {
			t.Errorf("the client depends on %s, which is not in the list of allowed packages", path)
		}
	}
}

// In a module that imports the client, "go mod tidy" also downloads the test dependencies of every package that the client links.
// That set of modules must stay small.
func TestTidyDownloadsLittle(t *testing.T) {
	allowed := []string{
		"github.com/wamp-operator/wamp-operator",
		"github.com/goccy/go-json", "github.com/gobwas/", "github.com/philhofer/fwd", "github.com/tinylib/msgp", "github.com/segmentio/asm", "github.com/x448/float16", "golang.org/x/",
		"github.com/cenkalti/backoff",
		"github.com/fxamacker/cbor", "go.uber.org/goleak", "pgregory.net/rapid", // test dependencies
	}
	own := list(t, "-deps", "-f", "{{if .Module}}{{if .Module.Main}}{{.ImportPath}}{{end}}{{end}}", ".")
	modules := list(t, append([]string{"-deps", "-test", "-f", "{{if .Module}}{{.Module.Path}}{{end}}"}, own...)...)
	slices.Sort(modules)
	for _, module := range slices.Compact(modules) {
		if !slices.ContainsFunc(allowed, func(prefix string) bool { return strings.HasPrefix(module, prefix) }) {
			t.Errorf("importing the client downloads %s; tests that need a router belong in conformance/goclient", module)
		}
	}
}

// list runs "go list" with args, and returns the words of its output.
func list(t *testing.T, args ...string) []string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "go", append([]string{"list"}, args...)...).Output()
	if err != nil {
		t.Fatal(err)
	}
	words := strings.Fields(string(out))
	if len(words) < 10 {
		t.Fatalf("go list %v found only %v, want at least 10 entries", args, words)
	}
	return words
}
