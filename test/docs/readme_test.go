package docs

import (
	"regexp"
	"strings"
	"testing"
)

// Each command before the README's first section can be pasted into a shell. CI runs the make commands among them, and
// test/e2e runs the later sections.
func TestFirstScreenCanBePasted(t *testing.T) {
	t.Parallel()
	screen, _, _ := strings.Cut(read(t, "../README.md"), "\n## ")
	workflow := read(t, "../.github/workflows/ci.yml")
	commands := regexp.MustCompile(`(?m)^    (.+)$`).FindAllStringSubmatch(screen, -1)
	if len(commands) == 0 {
		t.Fatal("the first screen has no commands")
	}
	for _, found := range commands {
		command := found[1]
		program, _, _ := strings.Cut(command, " ")
		switch {
		case strings.Contains(command, "#"):
			t.Errorf("%q has a comment, which an interactive zsh passes on as arguments", command)
		case program == "make":
			if !strings.Contains(workflow, "- run: "+command+"\n") {
				t.Errorf("ci.yml does not run %q", command)
			}
		case program != "git":
			t.Errorf("no test runs %q", command)
		}
	}
}

// The first example is safe to copy: it sets max_retry_delay. Without that, Autobahn takes longer to reconnect after each
// restart of its router.
func TestFirstExampleIsSafeToCopy(t *testing.T) {
	t.Parallel()
	applied := read(t, "../examples/standby/greet.yaml")
	for _, page := range []string{"../README.md", "wamp.md"} {
		if !strings.Contains(read(t, page), "```yaml\n"+applied+"```") {
			t.Errorf("%s does not show examples/standby/greet.yaml", page)
		}
	}
	const setting = `"max_retry_delay": 1}`
	if !strings.Contains(read(t, "wamp.md"), setting) {
		t.Errorf("the first example lacks %s", setting)
	}
}
