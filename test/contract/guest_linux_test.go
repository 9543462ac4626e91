package contract

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
)

// guestProbe returns the manual's liveness probe for a router's address. Tests share the network of their host, so the
// probe gets the IP address as well as the port.
func guestProbe(t *testing.T, router netip.AddrPort) func() bool {
	t.Helper()
	manual, err := os.ReadFile("../../docs/migration.md")
	must.Succeed(t, err)
	var container corev1.Container
	must.Succeed(t, yaml.UnmarshalStrict(regexp.MustCompile("livenessProbe:[^`]*").Find(manual), &container))
	if container.LivenessProbe == nil {
		t.Fatal("the manual has no probe")
	}
	command := container.LivenessProbe.Exec.Command
	remote := fmt.Sprintf("%08X:%04X", binary.NativeEndian.Uint32(router.Addr().AsSlice()), router.Port())
	for i := range command {
		command[i] = strings.Replace(command[i], fmt.Sprintf(":%04X", 8080), remote, 1)
	}
	return func() bool { return exec.CommandContext(t.Context(), command[0], command[1:]...).Run() == nil }
}

// The manual's liveness probe fails once a program has lost its router. The test acts as the kubelet and restarts the program.
func TestProbeFindsAGuestThatHasLostItsRouter(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.start(setup{})
	alive := guestProbe(t, netip.MustParseAddrPort(f.replicas[0].Address))
	start := func() *process {
		guest := startProcess(t, "guest", []string{*pythonOldest, "-B", "programs/guest.py"}, addressEnv(f.address(0)))
		guest.awaitOutput("serving")
		testwait.Poll(t, patience, pollInterval, "a probe that passes", alive)
		return guest
	}
	guest := start()
	for _, stopRouter := range []func() error{
		func() error { return f.routers[0].Terminate(patience) },
		func() error { return f.routers[0].Kill() },
	} {
		must.Succeed(t, stopRouter())
		f.startRouter(0)
		must.Succeed(t, f.awaitReady(0))
		testwait.Poll(t, patience, pollInterval, "a probe that fails", func() bool { return !alive() })
		if !guest.Running() {
			t.Fatal("the guest has exited, so it needs no probe")
		}
		guest.kill()
		guest = start()
	}
}
