package interop

import (
	"strings"
	"testing"
)

func TestTestingGuide(t *testing.T) {
	t.Parallel()
	w := newWalkthrough(t)
	w.copyExample("examples/guides/testing")
	w.open("examples/guides/testing/README.md")
	// Check the output, because both test runners can succeed without finding a test.
	if out := w.run(".venv/bin/python -m unittest"); !strings.Contains(out, "Ran 1 test") {
		t.Errorf("unittest did not report one test:\n%s", out)
	}
	if out := w.shell(w.find("# or: (node --test)")); !strings.Contains(out, "an order is priced and announced") {
		t.Errorf("node --test did not report the guide's test:\n%s", out)
	}
}
