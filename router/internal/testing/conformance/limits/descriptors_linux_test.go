package limits_test

import (
	"net"
	"net/http"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	fewFilesChild = "ROUTER_TEST_FEW_FILES"
	fewFiles      = 320
	// ownFiles bounds the file descriptors that a single router needs for itself, including its reserve.
	ownFiles = 48
)

func init() {
	if os.Getenv(fewFilesChild) == "" {
		return
	}
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Cur: fewFiles, Max: fewFiles}); err != nil {
		panic(err)
	}
}

func TestClientsLeaveDescriptorsForProbes(t *testing.T) {
	t.Setenv(fewFilesChild, "yes")
	r := suite.Processes(t, 1)[0]
	address := strings.TrimPrefix(r.Address, "tcp://")
	joined := 0
	for range fewFiles {
		conn, err := transport.Dial(t.Context(), "ws://"+address+"/ws", wamp.JSON)
		if err != nil {
			if !strings.Contains(err.Error(), "limit of connections") {
				t.Fatalf("client %d gets no reason: %v", joined, err)
			}
			break
		}
		t.Cleanup(conn.Abort)
		if _, err := wamptest.Enter(t, conn, wamptest.Hello("realm1", wamp.JSON), nil); err != nil {
			t.Fatal(err)
		}
		joined++
	}
	if joined < fewFiles-ownFiles {
		t.Errorf("%d clients joined, want at least %d", joined, fewFiles-ownFiles)
	}
	for range fewFiles { // Connections that the router refuses also use file descriptors.
		conn, err := net.Dial("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
	}
	probe := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: suite.Patience}
	response, err := probe.Get(strings.Replace(r.Metrics, "/metrics", "/healthz", 1))
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		t.Errorf("/healthz answers %s, want 200", response.Status)
	}
}
