package interop

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"
)

// walkthrough follows the manual and the examples' READMEs as a reader does: it saves the files that they show, and runs their commands in a
// shell. It substitutes only free ports and the tests' Python interpreter.
type walkthrough struct {
	t    *testing.T
	page string
	dir  string
	env  []string
	// ports holds pairs for strings.NewReplacer: a port that the manual shows, and the routers' actual port.
	ports []string
}

func newWalkthrough(t *testing.T) *walkthrough {
	t.Helper()
	w := &walkthrough{t: t, dir: t.TempDir()}
	bin := t.TempDir()
	for name, path := range map[string]string{"wamp": built(t, commandProgram), "wamp-router": program} {
		if err := os.Symlink(path, filepath.Join(bin, name)); err != nil {
			t.Fatal(err)
		}
	}
	w.env = []string{"PATH=" + bin + ":" + os.Getenv("PATH"), "WAMP_CONFIG=" + filepath.Join(w.dir, "no-contexts")}
	w.createVirtualenv()
	return w
}

// createVirtualenv stands in for the commands of pip, which need the network. It hides the serializers that
// `pip install autobahn` does not install on Python 3.10.
func (w *walkthrough) createVirtualenv() {
	w.t.Helper()
	interpreter := os.Getenv("EXAMPLES_PYTHON")
	var err error
	if interpreter == "" {
		interpreter, err = python()
	}
	if err != nil {
		w.t.Fatal(err)
	}
	packages, err := filepath.Abs("../../clients/python")
	if err != nil {
		w.t.Fatal(err)
	}
	for _, module := range []string{"cbor2", "cbor", "msgpack", "umsgpack", "ubjson"} {
		w.write(".venv/hidden/"+module+".py", "raise ImportError\n")
	}
	w.write(".venv/bin/python", fmt.Sprintf("#!/bin/sh\nPYTHONPATH='.venv/hidden:%s' exec '%s' -B \"$@\"\n", packages, interpreter))
}

// copyExample copies the files of a folder, given by its path in the repository, into the walkthrough's directory. It also
// stands in for npm install: programs there can require or import wamp-service and the modules that it depends on.
func (w *walkthrough) copyExample(folder string) {
	w.t.Helper()
	if err := os.CopyFS(w.dir, os.DirFS(filepath.Join("../..", folder))); err != nil {
		w.t.Fatal(err)
	}
	// Remove the README, or the copy of a second example would fail on it.
	if err := os.RemoveAll(filepath.Join(w.dir, "README.md")); err != nil {
		w.t.Fatal(err)
	}
	modules := filepath.Join(w.dir, "node_modules")
	if _, err := os.Stat(modules); err == nil {
		// An earlier call has already installed the modules.
		return
	}
	if err := os.CopyFS(filepath.Join(modules, "wamp-service"), os.DirFS("../../clients/javascript")); err != nil {
		w.t.Fatal(err)
	}
	for _, name := range []string{"autobahn", "ws"} {
		installed, err := filepath.Abs(filepath.Join("autobahn/node_modules", name))
		if err != nil {
			w.t.Fatal(err)
		}
		if err := os.Symlink(installed, filepath.Join(modules, name)); err != nil {
			w.t.Fatal(err)
		}
	}
}

// open loads a page of the manual. Later calls take their files and commands from that page.
func (w *walkthrough) open(page string) {
	w.t.Helper()
	text, err := os.ReadFile(filepath.Join("../..", page))
	if err != nil {
		w.t.Fatal(err)
	}
	w.page = string(text)
}

// skipTo drops the part of the page before a heading.
func (w *walkthrough) skipTo(heading string) {
	w.t.Helper()
	w.page = w.find("(?s)\n## " + regexp.QuoteMeta(heading) + "\n(.*)")
}

func (w *walkthrough) write(name, content string) {
	w.t.Helper()
	path := filepath.Join(w.dir, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		w.t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o700); err != nil {
		w.t.Fatal(err)
	}
}

// find returns the first group of the first match in the page.
func (w *walkthrough) find(pattern string) string {
	w.t.Helper()
	found := regexp.MustCompile(pattern).FindStringSubmatch(w.page)
	if found == nil {
		w.t.Fatalf("the page has nothing that matches %s", pattern)
	}
	return found[1]
}

// edit replaces text in a file. pairs alternates old and new strings, as for strings.NewReplacer.
func (w *walkthrough) edit(name string, pairs ...string) {
	w.t.Helper()
	content, err := os.ReadFile(filepath.Join(w.dir, name))
	if err != nil {
		w.t.Fatal(err)
	}
	w.write(name, strings.NewReplacer(pairs...).Replace(string(content)))
}

// export sets the variables of the page's export command for all later commands.
func (w *walkthrough) export() {
	w.t.Helper()
	line := strings.ReplaceAll(w.line("export "), "$PWD", w.dir)
	w.env = append(w.env, strings.Fields(line)[1:]...)
}

// save writes the block of code that follows "`name`:". A comment that names the block's source may precede the block.
func (w *walkthrough) save(name string) {
	w.t.Helper()
	w.write(name, w.find("(?s)`"+regexp.QuoteMeta(name)+"`:\n\n(?:<!-- from \\S+ -->\n)?```\\w+\n(.*?)```"))
}

// line returns the command that begins with prefix, without its comment and with the ports of the routers.
// The command is indented, or follows the prompt of a console block.
func (w *walkthrough) line(prefix string) string {
	w.t.Helper()
	line := w.find(`(?m)^(?:    |\$ )(` + regexp.QuoteMeta(prefix) + `.*?)(?: +#.*)?$`)
	return strings.NewReplacer(w.ports...).Replace(line)
}

// terminal starts a shell command in the background. Except for loops, it uses exec, so that signals reach the program
// instead of the shell.
func (w *walkthrough) terminal(line string) *exampleProcess {
	w.t.Helper()
	if !strings.HasPrefix(line, "while ") {
		line = "exec env " + line
	}
	return startExampleProcess(w.t, []string{"sh", "-c", "cd '" + w.dir + "' && " + line}, w.env...)
}

func (w *walkthrough) output(line string) (string, error) {
	command := exec.CommandContext(w.t.Context(), "sh", "-ec", line)
	command.Dir = w.dir
	command.Env = append(os.Environ(), w.env...)
	out, err := command.CombinedOutput()
	return string(out), err
}

// run runs the page's command that begins with prefix, and returns its output.
func (w *walkthrough) run(prefix string) string {
	w.t.Helper()
	return w.shell(w.line(prefix))
}

// shell runs a script that has to succeed, and returns its output.
func (w *walkthrough) shell(script string) string {
	w.t.Helper()
	out, err := w.output(script)
	if err != nil {
		w.t.Fatalf("running %s: %v\n%s", script, err, out)
	}
	return out
}

// startRouters runs the page's wamp-router dev on free ports.
func (w *walkthrough) startRouters() *exampleProcess {
	w.t.Helper()
	routers := w.terminal(w.line("wamp-router dev") + " --listen 127.0.0.1:0")
	w.ports = nil
	var admins []string
	for i := range 3 {
		routers.awaitOutput("ws://127.0.0.1:")
		client := routers.awaitOutput("/ws")
		routers.awaitOutput("http://127.0.0.1:")
		admin := routers.awaitOutput("\n")
		w.ports = append(w.ports, strconv.Itoa(8080+10*i), client, strconv.Itoa(8081+10*i), admin)
		admins = append(admins, "127.0.0.1:"+admin)
	}
	w.env = append(w.env, "WAMP_ADMIN="+strings.Join(admins, ","))
	return routers
}

// awaitCallee waits until the routers list an instance as a callee in a role, active or standby.
func (w *walkthrough) awaitCallee(instance, role string) {
	w.t.Helper()
	listed := regexp.MustCompile(`(?m)\b` + instance + `\b.*\b` + role + `\b|\b` + role + `\b.*\b` + instance + `\b`)
	var out string
	for end := time.Now().Add(patience); time.Now().Before(end); time.Sleep(200 * time.Millisecond) {
		// Ignore the error, because the command fails until a callee has registered.
		out, _ = w.output("wamp callees com.example.greet")
		if listed.MatchString(out) {
			return
		}
	}
	w.t.Fatalf("%s is not listed as %s:\n%s", instance, role, out)
}
