package main

import (
	"io"
	"strings"
	"sync"
	"testing"
)

func TestProgramThatLeavesAChildSucceeds(t *testing.T) {
	t.Setenv("WAMP_ADDRESS", start(t))
	// The script leaves a background process, which exits when its standard error is closed.
	const script = "for i in $(seq 600); do echo >&2 || exit; sleep 0.1; done & echo 7"
	var stderr output
	var running sync.WaitGroup
	running.Go(func() {
		run([]string{"register", "com.start", "--count", "1", "--", "sh", "-c", script}, strings.NewReader(""), io.Discard, &stderr)
	})
	stderr.until(t, "registered")
	expect(t, "7\n", "", "call", "com.start")
	running.Wait()
	if !strings.Contains(stderr.String(), "keeps its output open") {
		t.Errorf("stderr = %q, want a warning that a process keeps its output open", stderr.String())
	}
}
