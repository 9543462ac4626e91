package docs

import (
	"regexp"
	"strings"
	"testing"
)

// Each command of the README's first screen can be pasted. CI runs those of make, and test/e2e runs the block with kubectl.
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
		case program != "git" && program != "eval" && program != "kubectl":
			t.Errorf("no test runs %q", command)
		}
	}
}
