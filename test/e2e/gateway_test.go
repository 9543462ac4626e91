package e2e

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testproc"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/client"
)

const (
	gatewayNamespace = "wamp-gateway"
	// gatewayHost and gatewayRealm must match the manifests in docs/network.md.
	gatewayHost      = "wamp.example.com"
	gatewayRealm     = "com.example.shop"
	gatewayProcedure = "com.example.ping"
	// Traefik runs on this machine, and reaches the pods from hostAddress. Its port has to be that of the Gateway.
	traefikAddress = "127.0.0.80:443"
	// visitorAddress is where Traefik's clients connect from.
	visitorAddress = "127.0.0.81"
)

// gatewayPrerequisites holds the objects that docs/network.md assumes to exist.
const gatewayPrerequisites = `
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: example}
spec: {controllerName: traefik.io/gateway-controller}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: shop}
spec:
  clusterRef: {name: demo}
  realm: com.example.shop
  http: {}
  anonymous: {role: all}
  roles:
  - name: all
    permissions:
    - {uri: com.example., match: prefix, allow: [call, register]}
    - {uri: wamp.session., match: prefix, allow: [call]}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: ping}
spec: {clusterRef: {name: demo}, realm: com.example.shop, uri: com.example.ping, invoke: roundrobin, enforcement: Override, hold: 5s}
---
`

// gatewayCluster is the WampCluster of docs/network.md behind Traefik.
type gatewayCluster struct {
	*testCluster
	routerTLS bool
	// caFile and clientTLS hold the CA that has signed the certificates of the Gateway and the routers.
	caFile    string
	clientTLS *tls.Config
}

// behindTraefik applies the HTTPRoute of docs/network.md, without and with TLS at the routers.
func behindTraefik(t *testing.T, ctx context.Context, h *harness) {
	if os.Getenv("TEST_TRAEFIK") == "" {
		testrun.Missing(t, "this step needs Traefik: run `make e2e-long`, which installs it")
	}
	crds := gatewayCRDs(t, ctx, h)
	s := &testCluster{harness: h, namespace: gatewayNamespace, cluster: "demo"}
	s.kubectl(t, ctx, "apply", "--server-side", "-f", crds)
	s.kubectl(t, ctx, "wait", "--for=condition=Established", "--timeout=60s", "crd", "--all")
	for _, routerTLS := range []bool{false, true} {
		g := &gatewayCluster{testCluster: s, routerTLS: routerTLS}
		name := fmt.Sprintf("TLS at the routers: %t", routerTLS)
		h.Step("A rolling restart behind Traefik; " + name)
		if !t.Run(name, func(t *testing.T) { g.restartUnderLoad(t, ctx) }) {
			return
		}
	}
	s.kubectl(t, ctx, "delete", "namespace", s.namespace, "--timeout=60s")
	s.kubectl(t, ctx, "delete", "--timeout=60s", "-f", crds)
}

// gatewayCRDs returns the folder with the standard channel of the Gateway API that test/go.mod pins.
func gatewayCRDs(t *testing.T, ctx context.Context, h *harness) string {
	t.Helper()
	list := h.Cluster.Command(ctx, "go", "-C", "test", "list", "-f", "{{.Module.Dir}}", "sigs.k8s.io/gateway-api/apis/v1")
	list.Stderr = os.Stderr
	module, err := list.Output()
	must.Succeed(t, err)
	return filepath.Join(strings.TrimSpace(string(module)), "config", "crd", "standard")
}

// printedForGateway returns the first block of YAML in docs/network.md that contains a text.
func printedForGateway(t *testing.T, text string) string {
	t.Helper()
	page, err := os.ReadFile("../../docs/network.md")
	must.Succeed(t, err)
	match := regexp.MustCompile("```yaml\n([^`]*" + regexp.QuoteMeta(text) + "[^`]*)```").FindSubmatch(page)
	if match == nil {
		t.Fatalf("no manifest in docs/network.md has %q", text)
	}
	return string(match[1])
}

// restartUnderLoad adds the trustedProxies of docs/network.md, which restarts the routers, while calls go through Traefik.
func (g *gatewayCluster) restartUnderLoad(t *testing.T, ctx context.Context) {
	g.apply(t, ctx)
	g.startTraefik(t, ctx)
	for range 2 {
		_, err := g.join(t, ctx).Register(ctx, gatewayProcedure, func(context.Context, *client.Invocation) (any, error) { return "pong", nil })
		must.Succeed(t, err)
	}
	caller := g.join(t, ctx)
	g.expectPeer(t, ctx, caller, hostAddress)

	web := &http.Client{Transport: &http.Transport{DialContext: dialTraefik, TLSClientConfig: g.clientTLS}}
	defer web.CloseIdleConnections()
	stopHTTP := g.keepCalling(t, ctx, "HTTP", func(ctx context.Context) error { return callOverHTTP(ctx, web) })
	defer stopHTTP()
	stopWebSocket := g.keepCalling(t, ctx, "WebSocket", func(ctx context.Context) error {
		_, err := caller.Call(ctx, gatewayProcedure)
		return err
	})
	defer stopWebSocket()

	before := g.incarnations(t, ctx)
	patch := strings.Replace(printedForGateway(t, "trustedProxies"), "192.0.2.0/28", hostAddress, 1)
	g.kubectl(t, ctx, "patch", "wampcluster", g.cluster, "--type=merge", "-p", patch)
	g.eventually(t, ctx, 3*time.Minute, "three replaced routers", func() (bool, string) {
		n := countRestarts(before, g.incarnations(t, ctx))
		return n == 3, fmt.Sprint(n)
	})
	g.awaitHealthy(t, ctx, 3, time.Minute)
	g.expectPeer(t, ctx, caller, visitorAddress)
}

// apply creates the objects of docs/network.md and their certificates in a new namespace, and waits for the routers.
func (g *gatewayCluster) apply(t *testing.T, ctx context.Context) {
	g.resetNamespace(t, ctx)
	ca := newAuthority()
	g.clientTLS = &tls.Config{RootCAs: ca.Pool(), MinVersion: tls.VersionTLS13}
	g.caFile = filepath.Join(t.TempDir(), "ca.crt")
	must.Succeed(t, os.WriteFile(g.caFile, ca.PEM(), 0o600))
	secret := func(name, host string) string {
		manifest, _ := ca.secret(host)
		return strings.Replace(manifest, "{name: certificate}", "{name: "+name+"}", 1)
	}
	printed := printedForGateway(t, "kind: HTTPRoute")
	if g.routerTLS {
		g.kubectl(t, ctx, "create", "configmap", "demo-ca", "--from-file="+g.caFile)
		_, withoutCluster, _ := strings.Cut(printed, "---\n")
		printed = secret("demo-tls", g.cluster) + printedForGateway(t, "kind: BackendTLSPolicy") + "---\n" + withoutCluster
	}
	must.Succeed(t, g.Cluster.Apply(ctx, g.namespace, gatewayPrerequisites+secret("wamp-example-com", gatewayHost)+printed))
	g.awaitHealthy(t, ctx, 3, time.Minute)
	g.kubectl(t, ctx, "wait", "--for=condition=Programmed", "--timeout=60s", "wampprocedure/ping")
}

// startTraefik runs Traefik with its default timings until the test ends.
func (g *gatewayCluster) startTraefik(t *testing.T, ctx context.Context) {
	traefik := g.Cluster.Command(ctx, os.Getenv("TEST_TRAEFIK"), "--global.checkNewVersion=false", "--log.level=INFO", "--log.noColor",
		"--entryPoints.https.address="+traefikAddress, "--providers.kubernetesGateway.namespaces="+g.namespace)
	// Pass only KUBECONFIG. Other variables could point Traefik to a forward proxy, or to a cluster in which this test itself runs.
	traefik.Env = slices.DeleteFunc(traefik.Env, func(variable string) bool { return !strings.HasPrefix(variable, "KUBECONFIG=") })
	var log bytes.Buffer
	traefik.Stdout = &log
	process := testproc.StartFor(t, traefik, testproc.Options{Combined: true})
	t.Cleanup(func() {
		err := process.Terminate(5 * time.Second)
		if t.Failed() {
			t.Logf("Traefik: %v\n%s", err, &log)
		}
	})
}

// dialTraefik connects to Traefik from visitorAddress, in place of a DNS record for gatewayHost.
func dialTraefik(ctx context.Context, network, _ string) (net.Conn, error) {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(visitorAddress)}}
	return dialer.DialContext(ctx, network, traefikAddress)
}

// join returns a WebSocket client, as soon as Traefik serves the route.
func (g *gatewayCluster) join(t *testing.T, ctx context.Context) *client.Client {
	t.Helper()
	config := client.Config{Addresses: []string{"wss://" + gatewayHost + "/ws"}, Realm: gatewayRealm, TLS: g.clientTLS, NetDial: dialTraefik}
	var joined *client.Client
	g.eventually(t, ctx, 30*time.Second, "a session through Traefik", func() (bool, string) {
		var err error
		joined, err = client.Dial(ctx, config)
		return err == nil, fmt.Sprint(err)
	})
	t.Cleanup(joined.Close)
	return joined
}

func callOverHTTP(ctx context.Context, web *http.Client) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+gatewayHost+"/"+gatewayRealm+"/call/"+gatewayProcedure, strings.NewReader("{}"))
	if err != nil {
		return err
	}
	response, err := web.Do(request)
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK || !bytes.Contains(body, []byte("pong")) {
		return fmt.Errorf("%s: %s", response.Status, body)
	}
	return nil
}

// keepCalling repeats a call until the returned function is called. That function fails the test if any call has failed.
func (g *gatewayCluster) keepCalling(t *testing.T, ctx context.Context, kind string, call func(context.Context) error) (stop func()) {
	running, end := context.WithCancel(ctx)
	calls := 0
	failures := map[string]int{}
	var caller sync.WaitGroup
	caller.Go(func() {
		for ; running.Err() == nil; calls++ {
			limited, cancel := context.WithTimeout(ctx, 30*time.Second)
			if err := call(limited); err != nil {
				failures[err.Error()]++
			}
			cancel()
			sleep(running, 5*time.Millisecond)
		}
	})
	return func() {
		end()
		caller.Wait()
		if len(failures) > 0 || calls < trafficLeast {
			t.Errorf("%d %s calls with the failures %v, want %d or more without a failure", calls, kind, failures, trafficLeast)
			return
		}
		g.Good("none of %d %s calls failed", calls, kind)
	}
}

// expectPeer checks the address that `wamp sessions` shows for a client. The command itself connects to the Service.
func (g *gatewayCluster) expectPeer(t *testing.T, ctx context.Context, of *client.Client, address string) {
	t.Helper()
	sessions := g.Cluster.Command(ctx, os.Getenv("TEST_WAMP"), "sessions")
	sessions.Env = []string{"HOME=" + t.TempDir(), "WAMP_REALM=" + gatewayRealm}
	scheme := "ws"
	if g.routerTLS {
		scheme = "wss"
		sessions.Env = append(sessions.Env, "WAMP_CA_FILE="+g.caFile, "WAMP_SERVER_NAME="+g.cluster)
	}
	sessions.Env = append(sessions.Env, "WAMP_ADDRESS="+scheme+"://"+g.service(t, ctx)+"/ws")
	table, err := sessions.CombinedOutput()
	row := regexp.MustCompile(fmt.Sprintf(`(?m)^%d\s.*\stcp:%s:\d+`, of.Session().ID, regexp.QuoteMeta(address)))
	if err != nil || !row.Match(table) {
		t.Errorf("wamp sessions: %v\n%s\nwant the session %d with the address %s", err, table, of.Session().ID, address)
		return
	}
	g.Good("wamp sessions shows the caller at %s", address)
}
