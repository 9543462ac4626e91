package docs

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	// commandList matches a list of subcommands in a help text, and listedCommand a name in it.
	commandList   = regexp.MustCompile(`(?m)^[\w ]*Commands:\n(?:  .*\n)+`)
	listedCommand = regexp.MustCompile(`(?m)^  ([a-z-]+) `)
	// repeatedHelp matches the parts of a help text that the page would repeat for each command.
	repeatedHelp = regexp.MustCompile(`(?m)^Global Flags:\n(?:  .*\n)+|^Use ".*" for more information.*\n|^  -h, --help.*\n`)
)

// commandsPage returns the help texts of the programs and of all their subcommands.
func commandsPage(t *testing.T) string {
	t.Helper()
	bin := t.TempDir()
	build := exec.CommandContext(t.Context(), "go", "build", "-o", bin, "./cmd/wamp", "./cmd/kubectl-wamp", "./cmd/wamp-router")
	build.Dir = ".."
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("building the programs: %v\n%s", err, out)
	}
	page := newPage("the programs' help texts", "Commands",
		"[Install the programs](install.md#programs) first. The flags of a program apply to all its commands.")
	for _, program := range []string{"wamp", "kubectl wamp", "wamp-router"} {
		writeHelp(t, page, filepath.Join(bin, strings.ReplaceAll(program, " ", "-")), program, nil)
	}
	return page.String()
}

func writeHelp(t *testing.T, page *strings.Builder, path, program string, command []string) {
	t.Helper()
	run := exec.CommandContext(t.Context(), path, slices.Concat(command, []string{"--help"})...)
	// The user's variables and files must not change the defaults that the help shows.
	run.Env = []string{"HOME=" + filepath.Dir(path)}
	help, err := run.Output()
	if err != nil {
		t.Fatalf("running %s: %v", run, err)
	}
	level := "###"
	if len(command) == 0 {
		level = "##"
	}
	text := strings.TrimSuffix(strings.TrimSpace(repeatedHelp.ReplaceAllString(string(help), "")), "\n\nFlags:")
	fmt.Fprintf(page, "\n%s %s\n\n```text\n%s\n```\n", level, strings.Join(slices.Concat([]string{program}, command), " "), text)
	for _, list := range commandList.FindAllString(string(help), -1) {
		for _, listed := range listedCommand.FindAllStringSubmatch(list, -1) {
			if name := listed[1]; name != "help" && name != "completion" {
				writeHelp(t, page, path, program, slices.Concat(command, []string{name}))
			}
		}
	}
}
