package interop

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// library describes a third-party WAMP client and its capabilities.
type library struct {
	name  string
	start func() (*driver, error)
	// formats lists the supported combinations, each as "transport/serializer".
	formats []string
	// unsupported maps each scenario that the library does not support to the reason. A key such as "… with json" applies to only one
	// serialization. TestExcusesNameScenarios checks that each key names a scenario.
	unsupported map[string]string
	// noStreams is true if the library's callees do not announce progressive_call_results, so the router asks them for none.
	noStreams bool
	// reportsCloseReason is true if the library reports why the router closed a session. reportsRevocation is true if it reports a revoked
	// registration.
	reportsCloseReason, reportsRevocation bool
	// hidesAbort is true if the library reports only the message of an ABORT after CHALLENGE, and not its URI.
	hidesAbort bool
	// clearRawSocket is true if the library does not support RawSocket over TLS.
	clearRawSocket bool

	once   sync.Once
	driver *driver
	err    error
}

func nodeDriver(name, dir string) func() (*driver, error) {
	return func() (*driver, error) {
		program, err := exec.LookPath("node")
		if err != nil {
			return nil, fmt.Errorf("node is not in PATH: install Node.js 26 with npm, then run `make test-interop`")
		}
		if _, err := os.Stat(dir + "/node_modules"); err != nil {
			return nil, fmt.Errorf("%s is not installed: run `make test-interop`, which installs it with npm", name)
		}
		return startProcess(name, dir, []string{"NODE_EXTRA_CA_CERTS=" + certificates.ca, "NODE_NO_WARNINGS=1"}, program, "driver.js")
	}
}

func pythonDriver() (*driver, error) {
	program, err := python()
	if err != nil {
		return nil, err
	}
	return startProcess("Autobahn|Python", "python", nil, program, "driver.py")
}

// python returns an interpreter that can import Autobahn. It prefers Debian's, which may not be the first in PATH.
var python = sync.OnceValues(func() (string, error) {
	for _, program := range []string{"/usr/bin/python3", "python3"} {
		if exec.Command(program, "-c", "import autobahn, argon2, cbor2, passlib").Run() == nil {
			return program, nil
		}
	}
	return "", fmt.Errorf("Autobahn|Python is not installed: run `make test-interop`, which installs it with apt-get (packages python3-autobahn, python3-argon2 and python3-cbor2)")
})

// use returns the library's driver, and starts it on first use.
func (l *library) use(t *testing.T) *driver {
	t.Helper()
	l.once.Do(func() { l.driver, l.err = l.start() })
	if l.err != nil {
		t.Fatal(l.err)
	}
	return l.driver
}

// scenario is a named interaction of clients with the routers, which runs with each library.
type scenario struct {
	name string
	run  func(r *run)
}

// run is one execution of a scenario, with one library, transport and serializer. Its clients use one replica or two.
type run struct {
	*testing.T
	library *library
	d       *driver
	at      layout
	// transport and serializer are the library's connection settings.
	transport, serializer string
	// prefix is a URI prefix that is unique to this run.
	prefix string
}

// layout selects the replicas of a run: near for callers and publishers, and far for callees and subscribers.
type layout struct {
	name      string
	cluster   *cluster
	near, far int // indexes into cluster.replicas
}

var layouts = []layout{
	{name: "one replica", cluster: &alone},
	{name: "two replicas", cluster: &dev, near: 1, far: 2},
}

func (p layout) url(transport string, replica int) string {
	scheme := "ws"
	if transport == "rawsocket" {
		scheme = "tcp"
	}
	if p.cluster == &secure {
		scheme += "s"
	}
	return scheme + "://" + p.cluster.replicas[replica] + "/"
}

// uri returns name with this run's prefix.
func (r *run) uri(name string) string { return r.prefix + "." + name }

// joinSettings returns this run's settings for joining the open realm at a replica.
func (r *run) joinSettings(replica int) join {
	how := join{URL: r.at.url(r.transport, replica), Serializer: r.serializer, Realm: "realm1"}
	if r.at.cluster == &secure {
		how.CA = certificates.ca
	}
	return how
}

func (r *run) join(how join) *session {
	r.Helper()
	s, refusal := tryJoin(r.T, r.d, how)
	if refusal != nil {
		r.Fatalf("joining %s at %s: %s %s", how.Realm, how.URL, refusal.URI, refusal.Message)
	}
	return s
}

// near opens a session at the replica for callers and publishers. far opens one at the replica for callees and subscribers.
func (r *run) near() *session { r.Helper(); return r.join(r.joinSettings(r.at.near)) }
func (r *run) far() *session  { r.Helper(); return r.join(r.joinSettings(r.at.far)) }

// farNexus opens a session with nexus's client at the far replica. It serves features that the library under test supports in only one
// role.
func (r *run) farNexus() *session {
	r.Helper()
	s, refusal := tryJoin(r.T, nexusLibrary.use(r.T), r.joinSettings(r.at.far))
	if refusal != nil {
		r.Fatalf("joining: %s %s", refusal.URI, refusal.Message)
	}
	return s
}

// scenarios returns the RPC, PubSub and meta API scenarios.
func scenarios() []scenario { return slices.Concat(rpcScenarios, pubsubScenarios, metaScenarios) }

// Each library passes each scenario with each of its transports and serializations, on one replica and across two.
func TestClients(t *testing.T) {
	for _, l := range libraries {
		t.Run(l.name, func(t *testing.T) {
			d := l.use(t)
			t.Parallel()
			runOnLayouts(t, l, d, scenarios())
		})
	}
}

// runOnLayouts runs scenarios with each transport and serialization of a library. Below LEVEL=long, each combination runs on only one
// layout.
func runOnLayouts(t *testing.T, l *library, d *driver, all []scenario) {
	for i, at := range layouts {
		for j, wireFormat := range l.formats {
			if !testrun.AtLeast(testrun.Long) && (j+1)%len(layouts) != i {
				continue
			}
			t.Run(at.name+"/"+strings.ReplaceAll(wireFormat, "/", " "), func(t *testing.T) {
				runAll(t, l, d, at, wireFormat, all)
			})
		}
	}
}

var (
	counter   int
	counterMu sync.Mutex
)

func runAll(t *testing.T, l *library, d *driver, at layout, wireFormat string, all []scenario) {
	transport, serializer, _ := strings.Cut(wireFormat, "/")
	for _, s := range all {
		t.Run(s.name, func(t *testing.T) {
			plain := strings.TrimSuffix(s.name, " over TLS")
			for _, name := range []string{plain, plain + " with " + serializer} {
				if why := l.unsupported[name]; why != "" {
					t.Skipf("%s: %s", l.name, why)
				}
			}
			counterMu.Lock()
			counter++
			prefix := fmt.Sprintf("com.myapp.run%d", counter)
			counterMu.Unlock()
			s.run(&run{T: t, library: l, d: d, at: at, transport: transport, serializer: serializer, prefix: prefix})
		})
	}
}

// Each entry in a library's map of unsupported scenarios names an existing scenario, so that renaming a scenario leaves no stale entry.
func TestExcusesNameScenarios(t *testing.T) {
	names := map[string]bool{}
	for _, s := range slices.Concat(scenarios(), authScenarios(), tlsScenarios()) {
		if names[s.name] {
			t.Errorf("two scenarios are named %q", s.name)
		}
		names[s.name] = true
		for _, serializer := range []string{"json", "msgpack", "cbor"} {
			names[s.name+" with "+serializer] = true
		}
	}
	for _, l := range libraries {
		for _, name := range slices.Sorted(maps.Keys(l.unsupported)) {
			if !names[name] {
				t.Errorf("%s skips the scenario %q, which does not exist", l.name, name)
			}
		}
	}
}
