package contract

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/routerproc"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// fixture holds the routers of one scenario, and the command that runs the test program in the scenario's language.
type fixture struct {
	t       *testing.T
	command []string
	env     []string
	dir     string
	ip      string
	// routerFlags are added to the command line of each router.
	routerFlags []string
	// routerProgram returns the path of the routers' program.
	routerProgram func() (string, error)

	replicas []routerproc.Replica
	routers  []*routerproc.Process // the most recent process of each replica
}

// setup is how a scenario's routers differ from the default. Fields with YAML are inserted into the documents.
type setup struct {
	routers int    // the number of routers, by default 1
	lease   string // the services' lease duration, by default 5m
	// unresponsive is failover.unresponsiveAfter, by default 5m.
	unresponsive string
	hold         string // the services' spec.hold, by default 5m
	realm        string // additional YAML fields for the WampRealm's spec
	documents    string // additional YAML documents for the routers to serve
	tls          *v1alpha1.RouterTLS
	configure    func(*v1alpha1.RouterConfiguration)
	// partitionPolicy is that of the WampCluster, by default Majority.
	partitionPolicy string
	// shop replaces all documents with those of examples/shop, which need three routers.
	shop bool
}

const documents = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: contract}
spec: {partitionPolicy: %s, replicas: %d}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: realm1}
spec:
  clusterRef: {name: contract}
  realm: realm1
  anonymous: {role: all}
  eventHistory: [{uri: com.news, limit: 20}]
  roles:
  - name: all
    permissions:
    - {uri: com., match: prefix, allow: [call, register, publish, subscribe]}
    - {uri: wamp.registration.switchover, allow: [call]}
    - {uri: wamp.registration.find_callees, allow: [call]}
    - {uri: wamp.registration.list, allow: [call]}
    - {uri: wamp.registration.get, allow: [call]}
    - {uri: com.device., match: prefix, allow: [call, register], disclose: Always}
  %s
`

const serviceDocument = `---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: %[1]s}
spec:
  clusterRef: {name: contract}
  realm: realm1
  invoke: first
  hold: %[2]s
  procedures: [{uri: com.%[1]s., match: prefix}]
  failover: {leaseDuration: %[3]s, unresponsiveAfter: %[4]s, unreachableAfter: 1m}
`

func newFixture(t *testing.T) *fixture {
	return &fixture{t: t, dir: t.TempDir(), ip: routerproc.PrivateHost(), routerProgram: routerProgram}
}

// write replaces a file atomically, and returns its path.
func (f *fixture) write(name, content string) string {
	f.t.Helper()
	path := filepath.Join(f.dir, name)
	must.Succeed(f.t, os.WriteFile(path+".new", []byte(content), 0o600))
	must.Succeed(f.t, os.Rename(path+".new", path))
	return path
}

// start starts the routers, and waits until they are ready.
func (f *fixture) start(s setup) {
	f.t.Helper()
	names := []string{"router-0", "router-1", "router-2"}[:cmp.Or(s.routers, 1)]
	var all strings.Builder
	fmt.Fprintf(&all, documents, cmp.Or(s.partitionPolicy, "Majority"), len(names), s.realm)
	for _, name := range []string{"billing", "mail", "example"} {
		fmt.Fprintf(&all, serviceDocument, name, cmp.Or(s.hold, "5m"), cmp.Or(s.lease, "5m"), cmp.Or(s.unresponsive, "5m"))
	}
	cluster := "contract"
	if s.shop {
		cluster = "shop"
		manifest, err := os.ReadFile(shopSource + "/wamp.yaml")
		must.Succeed(f.t, err)
		all.Reset()
		all.Write(manifest)
	}
	var err error
	f.replicas, err = routerproc.Cluster{
		Name: cluster, Host: f.ip, Replicas: names, Dir: f.dir, Documents: f.write("documents.yaml", all.String()+s.documents),
		Configure: func(_ int, c *v1alpha1.RouterConfiguration) {
			c.TLS = s.tls
			c.DrainTimeout = &metav1.Duration{Duration: 2 * time.Minute}
			if s.configure != nil {
				s.configure(c)
			}
		},
	}.Write()
	must.Succeed(f.t, err)
	f.routers = make([]*routerproc.Process, len(names))
	for i := range f.routers {
		f.startRouter(i)
		f.t.Cleanup(func() {
			_ = f.routers[i].Kill()
			if f.t.Failed() {
				log, _ := os.ReadFile(f.routerLog(i))
				f.t.Logf("router %d logged:\n%s", i, tail(string(log)))
			}
		})
	}
	for i := range f.routers {
		must.Succeed(f.t, f.awaitReady(i))
	}
}

func (f *fixture) routerLog(i int) string { return f.replicas[i].Configuration + ".log" }

func (f *fixture) startRouter(i int) {
	f.t.Helper()
	p, err := routerproc.Start(routerproc.Options{Program: built(f.t, f.routerProgram), Configuration: f.replicas[i].Configuration, Flags: f.routerFlags, Log: f.routerLog(i)})
	must.Succeed(f.t, err)
	f.routers[i] = p
}

func (f *fixture) awaitReady(i int) error {
	return f.routers[i].AwaitReady(f.replicas[i].Admin, patience)
}

func (f *fixture) address(router int) string { return "ws://" + f.replicas[router].Address + "/ws" }

// settings returns a test program's environment. It lists all routers, and sets timeouts that are long enough for a busy machine.
func (f *fixture) settings(name string) []string {
	var addresses []string
	for i := range f.routers {
		addresses = append(addresses, f.address(i))
	}
	return []string{"INSTANCE=" + name, addressEnv(addresses...), "WAMP_SILENCE_TIMEOUT=300", "WAMP_REDIAL_AFTER=10"}
}

// defaultTimeouts restores the timeouts with which a program notices a dead router.
var defaultTimeouts = []string{"WAMP_SILENCE_TIMEOUT=", "WAMP_REDIAL_AFTER="}

func addressEnv(addresses ...string) string { return "WAMP_ADDRESS=" + strings.Join(addresses, ",") }

// launch starts the program in a role, and does not wait for it.
func (f *fixture) launch(role, name string, env ...string) *process {
	f.t.Helper()
	return startProcess(f.t, name, append(slices.Clone(f.command), role), slices.Concat(f.env, f.settings(name), env)...)
}

func (f *fixture) service(name string, env ...string) *process {
	f.t.Helper()
	p := f.launch("service", name, env...)
	p.first("ready", "")
	return p
}

// startActive starts an instance with jobs, and waits until it holds the lease.
func (f *fixture) startActive(name, jobs string, env ...string) *process {
	f.t.Helper()
	p := f.service(name, append([]string{"JOBS=" + jobs}, env...)...)
	p.first("job_started", "")
	return p
}

func (f *fixture) caller(env ...string) *process {
	f.t.Helper()
	p := f.launch("caller", "caller", env...)
	p.first("ready", "")
	return p
}

// peer returns a client of a router, which stays connected until the test ends.
func (f *fixture) peer(router int) *client.Client {
	f.t.Helper()
	ctx, cancel := context.WithTimeout(f.t.Context(), patience)
	defer cancel()
	c, err := client.Dial(ctx, client.Config{Addresses: []string{f.address(router)}, Realm: "realm1", SilenceTimeout: patience})
	must.Succeed(f.t, err)
	f.t.Cleanup(c.Close)
	return c
}

// procedures returns the sorted URIs with a prefix that are registered, according to the router of a peer.
func (f *fixture) procedures(peer *client.Client, prefix string) []string {
	f.t.Helper()
	result, err := peer.Call(f.t.Context(), "wamp.registration.list")
	must.Succeed(f.t, err)
	var ids struct{ Exact []uint64 }
	must.Succeed(f.t, result.Decode(&ids))
	var uris []string
	for _, id := range ids.Exact {
		result, err := peer.Call(f.t.Context(), "wamp.registration.get", id)
		if errors.Is(err, &client.Error{URI: "wamp.error.no_such_registration"}) {
			continue
		}
		must.Succeed(f.t, err)
		var registration struct{ URI string }
		must.Succeed(f.t, result.Decode(&registration))
		if strings.HasPrefix(registration.URI, prefix) {
			uris = append(uris, registration.URI)
		}
	}
	slices.Sort(uris)
	return uris
}

// withAdminClient runs a function with a client of the first router.
func (f *fixture) withAdminClient(do func(context.Context, *client.Client) error) {
	f.t.Helper()
	ctx, cancel := context.WithTimeout(f.t.Context(), patience)
	defer cancel()
	c, err := client.Dial(ctx, client.Config{Addresses: []string{f.address(0)}, Realm: "realm1", SilenceTimeout: patience})
	must.Succeed(f.t, err)
	defer c.Close()
	must.Succeed(f.t, do(ctx, c))
}

func (f *fixture) switchover(service, to string) {
	f.t.Helper()
	f.withAdminClient(func(ctx context.Context, c *client.Client) error {
		_, err := c.Call(ctx, "wamp.registration.switchover", client.Kwargs{"service": service, "to": to, "timeout": patience.Milliseconds()})
		return err
	})
}
