package released

import (
	"bytes"
	"encoding/json"
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// programs maps each released program to the subcommands that its help does not list in the standard format.
var programs = map[string][]string{
	"wamp-operator": {"apply", "check"},
	"wamp-router":   nil,
	"kubectl-wamp":  nil,
	"wamp":          nil,
}

// kubectlFlags lists the kubectl flags that kubectl-wamp accepts but hides in its help.
var kubectlFlags = []string{
	"as-group", "as-uid", "as-user-extra", "certificate-authority", "client-certificate", "client-key", "cluster",
	"disable-compression", "insecure-skip-tls-verify", "password", "proxy-url", "request-timeout", "server",
	"tls-server-name", "token", "user", "username",
}

// folder is the temporary directory with the built programs.
var folder string

// build builds the programs once for all tests.
var build = sync.OnceValue(func() (err error) {
	if folder, err = os.MkdirTemp("", "released"); err != nil {
		return err
	}
	arguments := []string{"build", "-ldflags", "-s -w -X main.version=VERSION", "-o", folder + "/"}
	for name := range programs {
		arguments = append(arguments, "./cmd/"+name)
	}
	command := exec.Command("go", arguments...)
	command.Dir = root
	if out, err := command.CombinedOutput(); err != nil {
		return errors.New(string(out))
	}
	return nil
})

func TestMain(m *testing.M) {
	status := m.Run()
	if folder != "" {
		_ = os.RemoveAll(folder)
	}
	os.Exit(status)
}

// program returns the path of a program. Under -short it skips the test, since linking the programs is slow.
func program(t *testing.T, name string) string {
	testrun.Need(t, testrun.Gate)
	if err := build(); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(folder, name)
}

// commands returns a line for each subcommand of the programs and for each of their flags.
func commands(t *testing.T) (all []string) {
	for name, subcommands := range programs {
		all = append(all, command(t, name, nil, subcommands)...)
	}
	for _, flag := range kubectlFlags {
		if out, err := exec.Command(program(t, "kubectl-wamp"), "--"+flag+"=true", "--help").CombinedOutput(); err == nil {
			all = append(all, "kubectl-wamp --"+flag)
		} else if !bytes.Contains(out, []byte("unknown flag")) {
			t.Errorf("kubectl-wamp --%s failed: %s", flag, out)
		}
	}
	return all
}

func command(t *testing.T, name string, path, subcommands []string) []string {
	out, err := exec.Command(program(t, name), append(slices.Clone(path), "--help")...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s %s --help: %v: %s", name, path, err, out)
	}
	full := strings.Join(append([]string{name}, path...), " ")
	all := []string{full}
	listed, flags := parseHelp(string(out))
	for _, flag := range flags {
		all = append(all, full+" "+flag)
	}
	for _, subcommand := range append(listed, subcommands...) {
		if subcommand != "help" && subcommand != "completion" {
			all = append(all, command(t, name, append(slices.Clone(path), subcommand), nil)...)
		}
	}
	return all
}

var (
	listedCommand = regexp.MustCompile(`^  (\S+)\s`)
	listedFlag    = regexp.MustCompile(`^ {2,6}(-\w, )?(--[\w-]+)(?:\[=true\|false\])?( (\S+))?( {2,}.*)?$`)
	listedDefault = regexp.MustCompile(`.*\(default (.*)\)$`)
)

// valueTypes lists the flag types that --help prints. A flag with any other word in that position counts as a string flag.
var valueTypes = []string{"int", "int32", "int64", "uint", "float", "duration", "strings", "stringArray"}

// otherSections lists the headings in --help that are not followed by subcommands.
var otherSections = []string{"Usage:", "Aliases:", "Examples:", "Flags:", "Global Flags:", "Additional help topics:"}

// parseHelp returns the subcommands and the flags that the help of a command lists.
func parseHelp(help string) (subcommands, flags []string) {
	described, inCommands := false, false
	for line := range strings.Lines(help) {
		line = strings.TrimRight(line, "\n")
		described = described || line == "Usage:"
		if strings.HasSuffix(line, ":") && !strings.HasPrefix(line, " ") {
			inCommands = described && !slices.Contains(otherSections, line)
		}
		if found := listedCommand.FindStringSubmatch(line); found != nil && inCommands {
			subcommands = append(subcommands, found[1])
		}
		found := listedFlag.FindStringSubmatch(line)
		if found == nil || found[2] == "--help" {
			continue
		}
		flag := found[1] + found[2]
		value := listedDefault.FindStringSubmatch(line)
		switch {
		// A flag without a type is a boolean.
		case found[4] == "":
		case slices.Contains(valueTypes, found[4]):
			flag += " " + found[4]
		default:
			flag += " string"
			if value != nil && found[4] == "string" && !strings.HasPrefix(value[1], `"`) {
				// A real string default is quoted, so this text is only part of the flag's description.
				value = nil
			}
		}
		// Omit the default of --parallel, which depends on the machine's number of CPUs.
		if value != nil && found[2] != "--parallel" {
			flag += " = " + value[1]
		}
		flags = append(flags, flag)
	}
	return subcommands, flags
}

// variable matches the quoted name of an environment variable that a program reads.
var variable = regexp.MustCompile(`^"((WAMP|POD)_[A-Z_]+|GOGC)"$`)

// environment returns the environment variables that the source of each program names.
func environment(t *testing.T) []string {
	found := map[string]bool{}
	for _, name := range []string{"wamp-operator", "wamp-router", "wamp"} {
		for _, file := range sources(t, "./cmd/"+name) {
			literals(t, file, func(literal string) {
				if match := variable.FindStringSubmatch(literal); match != nil {
					found[name+" "+match[1]] = true
				}
			})
		}
	}
	return slices.Collect(maps.Keys(found))
}

// sources returns the Go files of a package and of its dependencies within this module.
func sources(t *testing.T, pkg string) (files []string) {
	command := exec.Command("go", "list", "-deps", "-json=Dir,GoFiles,Module", pkg)
	command.Dir, command.Stderr = root, os.Stderr
	out, err := command.Output()
	if err != nil {
		t.Fatal(err)
	}
	for decoder := json.NewDecoder(bytes.NewReader(out)); ; {
		var p struct {
			Dir     string
			GoFiles []string
			Module  *struct{ Main bool }
		}
		if err := decoder.Decode(&p); errors.Is(err, io.EOF) {
			return files
		} else if err != nil {
			t.Fatal(err)
		}
		if p.Module != nil && p.Module.Main {
			for _, file := range p.GoFiles {
				files = append(files, filepath.Join(p.Dir, file))
			}
		}
	}
}

func literals(t *testing.T, file string, each func(literal string)) {
	parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	ast.Inspect(parsed, func(n ast.Node) bool {
		if literal, is := n.(*ast.BasicLit); is && literal.Kind == token.STRING {
			each(literal.Value)
		}
		return true
	})
}
