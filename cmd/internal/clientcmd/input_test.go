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
