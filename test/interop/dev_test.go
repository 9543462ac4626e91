// Package interop runs third-party WAMP clients against a running wamp-router: Autobahn|JS in autobahn/, wampy.js in wampy/,
// Autobahn|Python in python/, and nexus's Go client. The scenarios are in rpc_test.go, pubsub_test.go, meta_test.go and
// auth_test.go; libraries_test.go says what each client cannot do.
package interop

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testport"
	"github.com/wamp-operator/wamp-operator/internal/testing/testproc"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// cluster is a `wamp-router dev` that all tests of the package share. Each test uses its own procedures and topics, or cleans up.
type cluster struct {
	replicas []string // the host:port of each replica
}

var (
	dev   cluster // a cluster with three replicas
	alone cluster // a cluster with one replica
)

// program is the path of the wamp-router binary under test.
var program string

func TestMain(m *testing.M) {
	// Run many tests in parallel, since they mostly wait for programs, leases and delayed login refusals.
	testrun.Parallel(10)
	code, err := runWithRouters(m)
	if err != nil {
		fmt.Fprintln(os.Stderr, "interop:", err)
		os.Exit(1)
	}
	os.Exit(code)
}

func runWithRouters(m *testing.M) (int, error) {
	dir, err := os.MkdirTemp("", "interop-")
	if err != nil {
		return 0, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	if err := writeCertificates(dir); err != nil {
		return 0, err
	}
	documents, err := writeRealms(dir)
	if err != nil {
		return 0, err
	}
	scratch = dir
	binary, err := routerProgram()
	if err != nil {
		return 0, err
	}
	program = binary
	for c, replicas := range map[*cluster]int{&dev: 3, &alone: 1} {
		stop, err := c.start(binary, documents, replicas)
		if err != nil {
			return 0, err
		}
		defer stop()
	}
	stop, err := secure.serve(binary, dir, documents, 2)
	if err != nil {
		return 0, err
	}
	defer stop()
	code := m.Run()
	for _, end := range atExit {
		end()
	}
	return code, nil
}

func (c *cluster) start(binary, documents string, replicas int) (stop func(), err error) {
	port, err := freePort()
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(binary, "dev", "--replicas", fmt.Sprint(replicas), "--listen", fmt.Sprintf("127.0.0.1:%d", port), "-f", documents)
	cmd.Stderr = os.Stderr
	router, err := testproc.Start(cmd, testproc.Options{Output: true})
	if err != nil {
		return nil, err
	}
	stop = func() { _ = router.Terminate(10 * time.Second) }
	if err := c.readAddresses(router.Output, replicas); err != nil {
		stop()
		return nil, err
	}
	return stop, nil
}

var address = regexp.MustCompile(`ws://(\S+)/ws\s+tcp://`)

// readAddresses reads what `wamp-router dev` prints until it has named all replicas.
func (c *cluster) readAddresses(out io.Reader, replicas int) error {
	lines := bufio.NewScanner(out)
	for lines.Scan() {
		if found := address.FindStringSubmatch(lines.Text()); found != nil {
			c.replicas = append(c.replicas, found[1])
		}
		if len(c.replicas) == replicas {
			go func() {
				// Keep draining the output, so that the router never blocks on a full pipe.
				for lines.Scan() {
				}
			}()
			return nil
		}
	}
	return fmt.Errorf("`wamp-router dev` exited after printing the addresses of only %d replicas", len(c.replicas))
}

// freePort reserves 22 consecutive ports and returns the first. Each of three replicas uses two adjacent ports, and the
// replicas are ten ports apart.
func freePort() (int, error) { return testport.Reserve(22) }

// webSocket and rawSocket return the URL of replica i.
func webSocket(i int) string { return "ws://" + dev.replicas[i] + "/ws" }
func rawSocket(i int) string { return "tcp://" + dev.replicas[i] + "/" }

func webSockets() []string {
	var urls []string
	for i := range dev.replicas {
		urls = append(urls, webSocket(i))
	}
	return urls
}

// expectOnly fails the test if got contains a value that is not in want.
func expectOnly(t *testing.T, what string, got []string, want ...string) {
	t.Helper()
	for _, g := range got {
		ok := false
		for _, w := range want {
			ok = ok || g == w
		}
		if !ok {
			t.Errorf("%s: %s, want nothing but %s", what, g, strings.Join(want, ", "))
			return
		}
	}
}
