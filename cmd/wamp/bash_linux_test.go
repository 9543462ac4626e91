package main

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/terminal"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// bashSetup loads the completion. Its shell function replaces the package bash-completion, and splits the line in the same way.
const bashSetup = `PS1='$ '
_get_comp_words_by_ref() { read -ra words <<<"$COMP_LINE"; cword=$((${#words[@]} - 1)); cur=${words[cword]}; }
source <(wamp completion bash)
echo ready
`

// inBash starts an interactive bash in an empty folder, with this program as wamp.
func inBash(t *testing.T) (term *testTerminal, folder string) {
	if _, err := exec.LookPath("bash"); err != nil {
		testrun.Missing(t, err)
	}
	self, err := os.Executable()
	must.Succeed(t, err)
	home := t.TempDir()
	must.Succeed(t, os.Symlink(self, filepath.Join(home, "wamp")))
	must.Succeed(t, os.WriteFile(filepath.Join(home, "setup"), []byte(bashSetup), 0o600))
	t.Setenv("HOME", home)
	t.Setenv("PATH", home+":"+os.Getenv("PATH"))
	t.Setenv("TERM", "dumb")
	folder = t.TempDir()
	t.Chdir(folder)
	term = programInTerminal(t, "bash", "--rcfile", filepath.Join(home, "setup"), "-i")
	term.until(t, "ready\r\n$ ")
	return term, folder
}

// typeAndExit types keys, clears the line, and waits until the shell has processed all of that.
func typeAndExit(t *testing.T, term *testTerminal, keys string) {
	t.Helper()
	_, err := term.keyboard.WriteString(keys + "\x15exit 0\n")
	must.Succeed(t, err)
	term.exits(t, 0)
}

func expectEmpty(t *testing.T, folder string) {
	t.Helper()
	files, err := os.ReadDir(folder)
	if err != nil || len(files) > 0 {
		t.Errorf("the shell has run a client's text and created %v: %v", files, err)
	}
}

func TestCompletionInBashRunsNothing(t *testing.T) {
	address := start(t)
	t.Setenv("WAMP_ADDRESS", address)
	c := connect(t, address)
	handler := func(context.Context, *client.Invocation) (any, error) { return nil, nil }
	for _, uri := range []string{"a.$(>one).x", "a.$(>one).y", "b.`>two`.x", "b.`>two`.y", "c.;>three;x", "c.;>three;y", "device.on"} {
		_, err := c.Register(t.Context(), uri, handler)
		must.Succeed(t, err)
	}
	term, folder := inBash(t)
	typeAndExit(t, term, "wamp call a\t\t\x15wamp call b\t\t\x15wamp call c\t\t\x15wamp call dev\t")
	term.until(t, "device.on")
	expectEmpty(t, folder)
}

// Pasting a command from the web UI into bash runs nothing else, although it contains instance names that clients choose.
func TestPastedCommandInBashRunsNothing(t *testing.T) {
	term, folder := inBash(t)
	var keys string
	for _, name := range []string{"$(>one)", "'; >two; '", `\'; >three; '`, "!!", "x\x15>four\n", "x\x1b[201~\x15>five\n", "the end"} {
		if line, ok := terminal.CommandLine("printf", "[%s]", name); ok {
			keys += line + "\n"
		}
	}
	typeAndExit(t, term, keys)
	term.until(t, "[!!]")
	term.until(t, "[the end]")
	expectEmpty(t, folder)
}
