package clientcmd

import (
	"context"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestTimeoutNamesItsLine(t *testing.T) {
	cmd := &cobra.Command{}
	cmd.SetContext(t.Context())
	err := eachLine(cmd, strings.NewReader("\n\nslow\n"), &message{setStdinValue: func(any) {}}, func() error { return context.DeadlineExceeded })
	const want = "line 3: timed out waiting for an answer; see --timeout"
	if FormatError(err) != want || failureOf(err).Message != want || ExitCode(err) != ExitTimeout {
		t.Errorf("exit code = %d, message = %q; want %d, %q", ExitCode(err), FormatError(err), ExitTimeout, want)
	}
}

func TestPiecesOfJSONAreSentWithOneWarning(t *testing.T) {
	for input, wantWarnings := range map[string]int{
		"{\n  \"id\": 1\n}\n{\n  \"id\": 2\n}\n": 1,
		"[\n  1\n]\n":                            1,
		"{\"id\": 1}\n[1]\n":                     0,
		"[INFO] started\ntext {\n":               0,
	} {
		var stderr strings.Builder
		cmd := &cobra.Command{}
		cmd.SetContext(t.Context())
		cmd.SetErr(&stderr)
		sent := 0
		err := eachLine(cmd, strings.NewReader(input), &message{setStdinValue: func(any) {}}, func() error {
			sent++
			return nil
		})
		if err != nil || sent != strings.Count(input, "\n") {
			t.Errorf("%q: sent %d lines with the error %v, want all lines", input, sent, err)
		}
		if got := strings.Count(stderr.String(), "line 1 is sent as text"); got != wantWarnings || strings.Count(stderr.String(), "\n") != got {
			t.Errorf("%q: standard error = %q, want %d warnings about line 1", input, &stderr, wantWarnings)
		}
	}
}
