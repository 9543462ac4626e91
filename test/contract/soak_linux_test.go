package contract

import (
	"context"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

var soakFor = flag.Duration("soak", 0, "how long TestSoak runs; by default it is skipped")

const (
	// soakRound is the minimum duration of a round. At a steady pace, state that expires after a fixed time has a steady size.
	soakRound = 10 * time.Second
	// minRounds is the minimum number of rounds, which gives each quarter of the run two samples.
	minRounds = 8
	// namesPerRound is the number of short-lived clients in each round, and of new topics and procedures that each
	// long-lived client uses.
	namesPerRound = 30
)

// perRoundDocuments are a realm and a service that exist for only one round.
const perRoundDocuments = `---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: %[1]s}
spec:
  clusterRef: {name: contract}
  realm: %[1]s
  anonymous: {role: %[1]s}
  roles: [{name: %[1]s, permissions: [{uri: com., match: prefix, allow: [call, register, publish, subscribe]}]}]
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: %[1]s}
spec: {clusterRef: {name: contract}, realm: realm1, invoke: first, hold: 5m, procedures: [{uri: com.%[1]s., match: prefix}]}
`

// soak is the long-running cluster of the soak test. Router 0, the clients and the page run throughout. Routers 1 and 2, to which the
// clients connect, restart in turn.
type soak struct {
	*fixture
	// control has one router, which is restarted in each round. It is the baseline for CPU costs.
	control *fixture
	// documents holds the manifests that stay the same in every round.
	documents string
	driver    *client.Client // the test's own client, connected to router 0
	clients   map[string]*process
	ui        *process
	page      *page
	trends    trends
}

// No resource use keeps growing under a stream of new names, reloads, restarts, unanswered calls and renewed certificates. Each round
// does the same work, and then takes one sample of each gauge.
func TestSoak(t *testing.T) {
	if *soakFor == 0 {
		t.Skip("make soak runs this")
	}
	s := startSoak(t)
	pace := time.NewTicker(soakRound)
	defer pace.Stop()
	round := 0
	for began := time.Now(); time.Since(began) < *soakFor || round < minRounds; round++ {
		name := fmt.Sprintf("round%05d", round)
		s.write("documents.yaml", s.documents+fmt.Sprintf(perRoundDocuments, name))
		selfSigned(t, s.fixture)
		restarted := s.restart(round)
		s.visit(name)
		s.useClients(name)
		s.browseViews()
		s.measureCosts()
		<-pace.C
		s.measureRouter("router 0", 0)
		s.saveHeapProfile(name)
		// Measure the restarted router too, to detect growth in the state that it receives from its peers.
		s.measureRouter("restarted router", restarted)
		s.measureClients()
		s.measurePage()
	}
	t.Logf("%d rounds", round)
	s.trends.check(t)
}

func startSoak(t *testing.T) *soak {
	start := func(routers int) (*fixture, string) {
		f := newFixture(t)
		f.routerFlags = []string{"--pprof"}
		certificate, key := selfSigned(t, f)
		f.start(setup{routers: routers, realm: "http: {}", tls: &v1alpha1.RouterTLS{CertFile: certificate, KeyFile: key}})
		return f, certificate
	}
	f, certificate := start(3)
	control, _ := start(1)
	base, err := os.ReadFile(filepath.Join(f.dir, "documents.yaml"))
	must.Succeed(t, err)
	s := &soak{fixture: f, control: control, documents: string(base), trends: trends{}, driver: f.securePeer(0, "realm1", "driver")}
	t.Cleanup(s.driver.Close)
	s.startForgetfulCallee()
	env := f.tlsEnv(certificate, 1, 2)
	s.clients = f.startSoakClients(env)
	command := []string{built(t, wampProgram), "ui", "--browser=false"}
	for _, replica := range f.replicas {
		command = append(command, "--admin", replica.Admin)
	}
	s.ui = startProcess(t, "wamp ui", command, env...)
	s.ui.awaitOutput("\n")
	s.page = openBrowser(t, strings.Fields(s.ui.output())[0])
	return s
}

// startForgetfulCallee connects a callee to router 0 that answers no call and, like Autobahn|JS, gets no INTERRUPT.
func (s *soak) startForgetfulCallee() {
	conn, err := (&transport.Dialer{TLS: anyCertificate}).Dial(s.t.Context(), s.secureAddress(0), wamp.JSON)
	must.Succeed(s.t, err)
	s.t.Cleanup(conn.Abort)
	for _, request := range []string{`[1,"realm1",{"roles":{"callee":{}}}]`, `[64,1,{"match":"prefix"},"com.forgetful."]`} {
		must.Succeed(s.t, conn.SendEncoded([]byte(request)))
		_, err := conn.ReadMessage()
		must.Succeed(s.t, err)
	}
	go func() {
		for {
			if _, err := conn.ReadMessage(); err != nil {
				return
			}
		}
	}()
}

// restart restarts the control router and either router 1 or 2, whose index it returns. Every third round kills that router instead of
// stopping it gracefully.
func (s *soak) restart(round int) int {
	must.Succeed(s.t, s.control.routers[0].Kill())
	s.control.startRouter(0)
	i := 1 + round%2
	if round%3 == 2 {
		must.Succeed(s.t, s.routers[i].Kill())
	} else {
		must.Succeed(s.t, s.routers[i].Terminate(patience))
	}
	s.startRouter(i)
	must.Succeed(s.t, s.awaitReady(i))
	must.Succeed(s.t, s.control.awaitReady(0))
	return i
}

func answerNothing(context.Context, *client.Invocation) (any, error) { return nil, nil }

// visit connects clients with new names to each router. They do some work and leave without cleaning up. The first three join the
// round's realm, and the next three serve its WampService.
func (s *soak) visit(round string) {
	ctx, cancel := context.WithTimeout(s.t.Context(), patience)
	defer cancel()
	for i := range namesPerRound {
		name := fmt.Sprintf("%s_%d", round, i)
		realm := "realm1"
		uri := "com.visitor." + name
		switch i / len(s.routers) {
		case 0:
			realm = round
		case 1:
			uri = "com." + round + ".work"
		}
		c := s.securePeer(i%len(s.routers), realm, name)
		defer c.Close()
		_, err := c.Register(ctx, uri, answerNothing, client.Options{"invoke": "first"})
		must.Succeed(s.t, err)
		_, err = c.Subscribe(ctx, uri, func(*client.Event) {})
		must.Succeed(s.t, err)
		_, err = c.Call(ctx, uri, retryOptions)
		must.Succeed(s.t, err)
		must.Succeed(s.t, c.Publish(ctx, "com.news"))
		if _, err := c.Call(ctx, "com.missing."+name); err == nil {
			s.t.Fatal("a procedure without a callee has answered")
		}
	}
}

// useClients makes each client use new URIs, let a call time out, and answer a call that arrives over HTTP.
func (s *soak) useClients(round string) {
	web := http.Client{Transport: &http.Transport{TLSClientConfig: anyCertificate}, Timeout: patience}
	defer web.CloseIdleConnections()
	for language := range s.clients {
		for i := range namesPerRound {
			s.callClient(language, "use", fmt.Sprintf("%s_%d", round, i))
		}
		var failure string
		must.Succeed(s.t, s.callClient(language, "forget", round).Decode(&failure))
		if failure != wamp.ErrTimeout {
			s.t.Fatalf("the unanswered call of %s ended with %q, want wamp.error.timeout", language, failure)
		}
		url := fmt.Sprintf("https://%s/realm1/call/com.%s.echo.%s?stream=true", s.replicas[0].Address, language, round)
		response, err := web.Post(url, "application/json", strings.NewReader(`["hello"]`))
		if body := s.body(response, err); !strings.Contains(body, "hello") {
			s.t.Fatalf("%s answered %s, want an echo of hello", url, body)
		}
	}
}

// callClient calls a procedure of the soak client in the given language.
func (s *soak) callClient(language, procedure string, args ...any) *client.Result {
	s.t.Helper()
	result, err := s.driver.Call(s.t.Context(), "com."+language+"."+procedure, append(args, retryOptions)...)
	if err != nil {
		s.t.Fatalf("calling %s of the %s client: %v", procedure, language, err)
	}
	return result
}

// browseViews opens each view of the web UI. It ends at the list of procedures, which shows no growing history.
func (s *soak) browseViews() {
	for _, view := range []string{"", "calls", "events", "realm", "procedures"} {
		s.page.execute("location.hash = '#/" + view + "'")
		// Give the view time to render.
		time.Sleep(200 * time.Millisecond)
	}
	testwait.Poll(s.t, patience, pollInterval, "the page to list the procedures", func() bool { return strings.Contains(s.page.texts("body")[0], "com.forgetful.") })
}

// body returns the body of a successful response.
func (s *soak) body(response *http.Response, err error) string {
	s.t.Helper()
	must.Succeed(s.t, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		s.t.Fatalf("%s returned %s with the body %s (read error: %v), want 200 OK", response.Request.URL, response.Status, body, err)
	}
	return string(body)
}
