package contract

import (
	"cmp"
	"flag"
	"fmt"
	"net"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
)

var (
	nginxProgram   = flag.String("nginx", os.Getenv("TEST_NGINX"), "the program nginx")
	haproxyProgram = flag.String("haproxy", cmp.Or(os.Getenv("TEST_HAPROXY"), "/usr/sbin/haproxy"), "the program haproxy")
)

const streamingTenants = `- name: worker
    permissions: [{uri: com.model., match: prefix, allow: [register]}]
  - name: tenant
    permissions: [{uri: com.model., match: prefix, allow: [call], disclose: Always}]
  http: {}
  principals:
  - {authid: worker, role: worker, ticket: {secretRef: {name: tickets, key: worker}}}
  - {authid: ann, role: tenant, ticket: {secretRef: {name: tickets, key: acme}}, attributes: {values: {tenant: acme}}}
  - {authid: bob, role: tenant, ticket: {secretRef: {name: tickets, key: globex}}, attributes: {values: {tenant: globex}}}`

const streamingPool = `---
apiVersion: v1
kind: Secret
metadata: {name: tickets}
stringData: {acme: ticket-of-acme, globex: ticket-of-globex, worker: ticket-of-worker}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: model}
spec:
  clusterRef: {name: contract}
  realm: realm1
  invoke: roundrobin
  hold: 30s
  instanceConcurrency: 2
  queue: {timeout: 10s, fairness: {by: Attribute, attribute: tenant}}
  procedures: [{uri: com.model.generate, duringHandover: Overlap}]
`

// nginxConfiguration leaves all timeouts and buffers at their defaults.
const nginxConfiguration = `daemon off; master_process off; pid %[1]s/nginx.pid; error_log stderr;
events {}
http {
  access_log off; client_body_temp_path %[1]s; proxy_temp_path %[1]s; fastcgi_temp_path %[1]s; uwsgi_temp_path %[1]s; scgi_temp_path %[1]s;
  upstream routers { %[2]s }
  server {
    listen %[3]s;
    root %[1]s;
    location /realm1/ { proxy_pass http://routers; proxy_set_header Host $http_host; }
  }
}
`

// Two tenants read streams from a pool, in Chromium and through nginx, with the code and the settings of examples/guides/http/README.md.
func TestHTTPStreams(t *testing.T) {
	testrun.Need(t, testrun.Long)
	if *nginxProgram == "" {
		testrun.Missing(t, "no nginx is given; make test-contract LEVEL=long gets one")
	}
	t.Run("Rollouts", func(t *testing.T) {
		t.Parallel()
		f, p := openStreamingPage(t, 3)
		workers := []*process{f.startGenerator("old-0"), f.startGenerator("old-1")}
		// Each of the two tenants gets three readers, because Chromium opens at most six connections to a host.
		const readers = 3
		p.execute(strings.Repeat("keepReading('acme'); keepReading('globex');", readers))
		bothAreServed := func() {
			p.awaitStreams(len(p.texts(".acme"))+1, len(p.texts(".globex"))+1)
		}
		bothAreServed()
		for i := range f.routers {
			must.Succeed(t, f.routers[i].Terminate(patience))
			f.startRouter(i)
			must.Succeed(t, f.awaitReady(i))
			bothAreServed()
		}
		for i, old := range workers {
			f.startGenerator(fmt.Sprint("new-", i))
			old.stop()
			bothAreServed()
		}
		p.execute("stopping = true")
		testwait.Poll(t, patience, pollInterval, "the last streams", func() bool { return len(p.texts("p")) == 2*readers })
		p.awaitStreams(1, 1)
		t.Logf("%d and %d whole streams; %d requests were refused", len(p.texts(".acme")), len(p.texts(".globex")), len(p.texts(".refused")))
	})
	t.Run("Quiet", func(t *testing.T) {
		t.Parallel()
		f, p := openStreamingPage(t, 1)
		f.startGenerator("slow")
		// A pause of 65 s exceeds nginx's default read timeout of 60 s.
		p.execute("read('acme', [65, 0]); read('globex', [0, 65])")
		p.awaitStreams(1, 1)
	})
	t.Run("QuietBehindHAProxy", quietBehindHAProxy)
}

// openStreamingPage starts routers behind nginx, and opens testdata/streams from there.
func openStreamingPage(t *testing.T, routers int) (*fixture, *page) {
	t.Helper()
	f := newFixture(t)
	f.start(setup{routers: routers, realm: streamingTenants, documents: streamingPool, configure: func(c *v1alpha1.RouterConfiguration) { c.DrainTimeout = nil }})
	manual, err := os.ReadFile("../../examples/guides/http/README.md")
	must.Succeed(t, err)
	code := regexp.MustCompile("(?s)```js\n(async function stream.*?)```").FindSubmatch(manual)
	if code == nil {
		t.Fatal("examples/guides/http/README.md has no function stream")
	}
	f.write("manual.js", string(code[1]))
	must.Succeed(t, os.CopyFS(f.dir, os.DirFS("testdata/streams")))

	address := net.JoinHostPort(f.ip, f.freePort())
	var servers strings.Builder
	for _, replica := range f.replicas {
		fmt.Fprintf(&servers, "server %s; ", replica.Address)
	}
	file := f.write("nginx.conf", fmt.Sprintf(nginxConfiguration, f.dir, &servers, address))
	startProcess(t, "nginx", []string{*nginxProgram, "-p", f.dir, "-e", "stderr", "-c", file}).awaitListening(address)
	return f, openBrowser(t, "http://"+address+"/")
}

func (f *fixture) startGenerator(name string) *process {
	f.t.Helper()
	_, env := python(f.t, *pythonOldest)
	env = append(env, "WAMP_AUTHID=worker", "WAMP_TICKET_FILE="+f.write("ticket", "ticket-of-worker"))
	p := startProcess(f.t, name, []string{*pythonOldest, "-B", "programs/generator.py"}, append(env, f.settings(name)...)...)
	testwait.Poll(f.t, patience, pollInterval, name, func() bool { return strings.Contains(p.log(), "ready (procedures: 1") })
	return p
}

// execute runs statements in the page.
func (p *page) execute(statements string) {
	p.t.Helper()
	must.Succeed(p.t, chromedp.Do(p.ctx, chromedp.Evaluate[chromedp.Void](statements+"; undefined")))
}

// awaitStreams waits until each tenant has read a number of whole streams. It fails the test if one was cut or had a gap.
func (p *page) awaitStreams(acme, globex int) {
	p.t.Helper()
	testwait.Poll(p.t, patience, pollInterval, "streams of both tenants", func() bool {
		// Poll slowly, because each query costs Chromium much CPU time.
		time.Sleep(250 * time.Millisecond)
		if broken := p.texts(".broken"); len(broken) > 0 {
			p.t.Fatalf("broken streams:\n%s", strings.Join(broken, "\n"))
		}
		return len(p.texts(".acme")) >= acme && len(p.texts(".globex")) >= globex
	})
}
