package main

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

// A tool that decrypts a configuration writes to a named pipe once. If check opened the pipe again, the test would run into
// its timeout.
func TestCheckReadsANamedPipeOnce(t *testing.T) {
	dir := t.TempDir()
	pipe := filepath.Join(dir, "router.yaml")
	must.Succeed(t, syscall.Mkfifo(pipe, 0o600))
	must.Succeed(t, os.WriteFile(filepath.Join(dir, "wamp.yaml"), []byte("# no resources\n"), 0o600))
	const configuration = "apiVersion: wamp-operator.io/v1alpha1\nkind: RouterConfiguration\ndocuments: [wamp.yaml]\ntrustedProxies: [0.0.0.0/0]\n"
	written := make(chan error, 1)
	go func() { written <- os.WriteFile(pipe, []byte(configuration), 0o600) }()
	var out strings.Builder
	cmd := command()
	cmd.SetArgs([]string{"check", "--config", pipe})
	cmd.SetOut(&out)
	must.Succeed(t, cmd.ExecuteContext(t.Context()))
	must.Succeed(t, <-written)
	for _, want := range []string{"router.yaml: admin.tokenFile: ", "trustedProxies lists 0.0.0.0/0"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the output lacks %q:\n%s", want, &out)
		}
	}
}
