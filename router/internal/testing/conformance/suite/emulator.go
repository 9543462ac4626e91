package suite

import (
	"os"
	"os/exec"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/netio/socket"
)

// emulator is the path of the program that runs this test binary, as in make test-arm64, or empty.
var emulator = os.Getenv("ROUTER_TEST_EMULATOR")

// launchSelf starts a command whose program is this test binary. qemu-user passes execve on to the kernel, which
// refuses a program of another architecture, so the child needs an emulator of its own.
func launchSelf(cmd *exec.Cmd) error {
	if emulator != "" {
		cmd.Path = emulator
		cmd.Args = append([]string{emulator}, cmd.Args...)
	}
	return cmd.Start()
}

// NeedTCPState skips a test that detects a dead host, under an emulator that hides the state of TCP connections.
func NeedTCPState(t *testing.T) {
	t.Helper()
	if emulator != "" && socket.LacksTCPState() {
		t.Skip("the emulator returns only the first four bytes of TCP_INFO, so routers cannot see that acknowledgements are missing")
	}
}
