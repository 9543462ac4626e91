package contract

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
)

// The service of examples/guides/types/README.md refuses a wrong argument, and the page's commands build a caller from its description.
func TestTypesGuide(t *testing.T) {
	t.Parallel()
	_, env := python(t, *pythonNewest)
	manual, err := os.ReadFile("../../examples/guides/types/README.md")
	must.Succeed(t, err)
	find := func(pattern string) string {
		t.Helper()
		found := regexp.MustCompile(pattern).FindSubmatch(manual)
		if found == nil {
			t.Fatalf("the page has nothing that matches %s", pattern)
		}
		return string(found[1])
	}
	f := newFixture(t)
	f.start(setup{})
	env = append(env, f.settings("rooms")...)
	project := javascriptProject(t, "../../examples/guides/types")
	rooms := startProcess(t, "rooms", []string{*pythonNewest, "-B", filepath.Join(project, "rooms.py")}, env...)
	testwait.Poll(t, patience, pollInterval, "the service", func() bool { return strings.Contains(rooms.log(), "ready (") })

	_, err = f.peer(0).Call(t.Context(), "com.rooms.book", map[string]any{"room": "lab", "people": 0})
	if want := find(`\$ wamp call.*\n.*(wamp\.error\..+)`); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("a call with an invalid argument returned %v, want %s", err, want)
	}

	packages, err := filepath.Abs("../../clients/python")
	must.Succeed(t, err)
	script := strings.NewReplacer("$ ", "", ".venv/bin/python", "'"+*pythonNewest+"' -B", "npx ", "'"+generatorPrograms(t)+"'/").
		Replace(find(`(?s)(\$ .venv/bin/python describe.py.*?)\$ node`))
	run(t, project, "env", "PYTHONPATH="+packages, "sh", "-ec", script)
	caller := startProcess(t, "caller", []string{"node", filepath.Join(project, "caller.mjs")}, f.settings("caller")...)
	caller.awaitOutput(find(`\$ node caller.mjs\n(.+)`))
}

// The TypeScript service of examples/guides/types/README.md compiles with the page's command, and answers.
func TestTypeScriptServiceOfTheGuide(t *testing.T) {
	t.Parallel()
	manual, err := os.ReadFile("../../examples/guides/types/README.md")
	must.Succeed(t, err)
	command := regexp.MustCompile(`npx (tsc .* desks.mts)`).FindSubmatch(manual)
	if command == nil {
		t.Fatal("the page does not compile desks.mts")
	}
	project := javascriptProject(t, "../../examples/guides/types")
	run(t, project, "sh", "-ec", "'"+generatorPrograms(t)+"'/"+string(command[1]))
	f := newFixture(t)
	f.start(setup{})
	desks := startProcess(t, "desks", []string{"node", filepath.Join(project, "desks.mjs")}, f.settings("desks")...)
	testwait.Poll(t, patience, pollInterval, "the service", func() bool { return strings.Contains(desks.log(), "ready (procedures: 2") })

	result, err := f.peer(0).Call(t.Context(), "com.desks.book", "window", 2)
	must.Succeed(t, err)
	var booked struct{ Cents int }
	must.Succeed(t, result.Decode(&booked))
	if booked.Cents != 600 {
		t.Errorf("two hours cost %d cents, want 600", booked.Cents)
	}
}
