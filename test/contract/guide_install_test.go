package contract

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

// installAsPrinted runs the command of docs/clients.md that begins with prefix, and then removes the checkout that it has used.
func installAsPrinted(t *testing.T, project, language, prefix, prelude string) {
	t.Helper()
	page, err := os.ReadFile("../../docs/clients.md")
	must.Succeed(t, err)
	command := regexp.MustCompile(`(?m)^    ` + regexp.QuoteMeta(prefix) + `.*CHECKOUT.*$`).Find(page)
	if command == nil {
		t.Fatalf("the page has no command %s", prefix)
	}
	checkout := filepath.Join(t.TempDir(), "wamp-operator copy")
	must.Succeed(t, os.CopyFS(filepath.Join(checkout, "clients", language), os.DirFS("../../clients/"+language)))
	run(t, project, "sh", "-ec", prelude+strings.ReplaceAll(string(command), "CHECKOUT", checkout))
	must.Succeed(t, os.RemoveAll(checkout))
}

func TestPrintedNpmInstallOutlastsLaterCommands(t *testing.T) {
	t.Parallel()
	const quickly = "export npm_config_prefer_offline=true npm_config_ignore_scripts=true npm_config_audit=false; "
	project := t.TempDir()
	must.Succeed(t, os.WriteFile(filepath.Join(project, "package.json"), []byte("{}"), 0o600))
	installAsPrinted(t, project, "javascript", "npm install", quickly)
	for _, command := range []string{"npm install ms@2.1.3", "npm ci"} {
		run(t, project, "sh", "-ec", quickly+command)
		run(t, project, "node", "-e", "require('wamp-service')")
	}
}

// The manual's pip command installs a package that still works after the checkout is removed. Its dependencies, pip and setuptools come
// from the interpreter, so that the test needs no package index.
func TestPrintedPipInstallOutlastsTheCheckout(t *testing.T) {
	t.Parallel()
	project := t.TempDir()
	interpreter := newVirtualenv(t, project)
	const pip = "#!/bin/sh\nexec .venv/bin/python -m pip \"$@\" --no-index --no-build-isolation --no-cache-dir\n"
	must.Succeed(t, os.WriteFile(filepath.Join(project, ".venv", "bin", "pip"), []byte(pip), 0o700))
	installAsPrinted(t, project, "python", ".venv/bin/pip install", "")
	run(t, project, interpreter, "-c", "import wamp_service")
}
