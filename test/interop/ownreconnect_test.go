package interop

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	own "github.com/wamp-operator/wamp-operator/router/client"
)

const reconnectRealm = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: realm1}
spec:
  clusterRef: {name: dev}
  realm: realm1
  anonymous: {role: all}
  roles: [{name: all, permissions: [{uri: com.myapp., match: prefix, allow: [call, register, publish, subscribe]}]}]
  %s
`

// newRestartableCluster returns size routers that have not been started.
func newRestartableCluster(t *testing.T, size int, realm string) []*restartableRouter {
	dir := t.TempDir()
	write := func(name, content string) string {
		file := filepath.Join(dir, name)
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		return file
	}
	documents := write("realm.yaml", realm)
	write("peers.yaml", fmt.Sprintf("{apiVersion: wamp-operator.io/v1alpha1, kind: RouterPeers, replicas: %d}", size))
	var routers []*restartableRouter
	join := ""
	for range size {
		port, err := freePort()
		if err != nil {
			t.Fatal(err)
		}
		routers = append(routers, &restartableRouter{port: port})
	}
	for i, r := range routers {
		if i > 0 {
			join = fmt.Sprintf(`"127.0.0.1:%d"`, routers[0].port+10)
		}
		r.file = write(fmt.Sprint(i, ".yaml"), fmt.Sprintf(`
apiVersion: wamp-operator.io/v1alpha1
kind: RouterConfiguration
listen: 127.0.0.1:%d
admin: {listen: "127.0.0.1:%d"}
cluster: {name: dev, replica: r%d, gossip: "127.0.0.1:%d", links: "127.0.0.1:%d", advertise: 127.0.0.1, join: [%s]}
documents: [%s]
`, r.port, r.port+1, i, r.port+10, r.port+11, join, documents))
	}
	return routers
}

// Programs that use their library's automatic reconnect survive a rollout and a kill of their router. With per-session ids, they also
// survive while another session keeps their procedures and topic alive.
func TestOwnReconnectOfAutobahn(t *testing.T) {
	t.Parallel()
	interpreter, err := python()
	if err != nil {
		t.Fatal(err)
	}
	for name, setting := range map[string]string{"default": "", "Crossbar": "dialect: Crossbar", "PerSession": "ids: PerSession"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			routers := newRestartableCluster(t, 3, fmt.Sprintf(reconnectRealm, setting))
			var urls []string
			for _, r := range routers {
				r.launch(t)
			}
			for _, r := range routers {
				r.awaitReady(t)
				urls = append(urls, fmt.Sprintf("ws://127.0.0.1:%d/ws", r.port))
			}
			probe := newReconnectProbe(t, urls[0], setting != "")
			startExample(t, []string{interpreter, "python/reconnects.py", urls[1]})
			startExample(t, []string{"node", "autobahn/reconnects.js", urls[1]})
			probe.check("at first")
			// Keep the probe's router running, so that the ids of its registrations and subscriptions survive.
			for _, r := range routers[1:] {
				r.stop(t)
				r.start(t)
			}
			probe.check("after the rollout")
			if err := routers[1].running.Kill(); err != nil {
				t.Fatal(err)
			}
			routers[1].start(t)
			probe.check("after the kill")
		})
	}
}

// reconnectProbe calls the Python and JavaScript programs, and counts how often each handles an event.
type reconnectProbe struct {
	t        *testing.T
	ctx      context.Context
	client   *own.Client
	recorded chan string
	number   int
}

var reconnectingPrograms = []string{"python", "javascript"}

func newReconnectProbe(t *testing.T, url string, keepAlive bool) *reconnectProbe {
	ctx, cancel := context.WithTimeout(t.Context(), 2*patience)
	t.Cleanup(cancel)
	c, err := own.Dial(ctx, own.Config{Addresses: []string{url}, Realm: "realm1"})
	must.Succeed(t, err)
	t.Cleanup(c.Close)
	p := &reconnectProbe{t: t, ctx: ctx, client: c, recorded: make(chan string, 100)}
	_, err = c.Subscribe(ctx, "com.myapp.recorded", func(e *own.Event) { p.recorded <- fmt.Sprint(e.Args()) })
	must.Succeed(t, err)
	if keepAlive {
		_, err = c.Subscribe(ctx, "com.myapp.reading", func(*own.Event) {})
		must.Succeed(t, err)
		for _, program := range reconnectingPrograms {
			answer := func(context.Context, *own.Invocation) (any, error) { return "probe", nil }
			_, err = c.Register(ctx, "com.myapp."+program, answer, own.Options{"invoke": "roundrobin"})
			must.Succeed(t, err)
		}
	}
	return p
}

func (p *reconnectProbe) check(when string) {
	p.t.Helper()
	for _, program := range reconnectingPrograms {
		for {
			result, err := p.client.Call(p.ctx, "com.myapp."+program)
			if err == nil && result.Args()[0] == program {
				break
			}
			if p.ctx.Err() != nil {
				p.t.Fatalf("%s: %s does not answer", when, program)
			}
			time.Sleep(50 * time.Millisecond)
		}
	}
	p.number++
	if err := p.client.Publish(p.ctx, "com.myapp.reading", p.number, own.Options{"acknowledge": true}); err != nil {
		p.t.Fatal(err)
	}
	for range 10 {
		for _, program := range reconnectingPrograms {
			if _, err := p.client.Call(p.ctx, "com.myapp."+program); err != nil {
				p.t.Errorf("%s: calling %s: %v", when, program, err)
			}
		}
	}
	handled := map[string]int{}
	for _, program := range reconnectingPrograms {
		for handled[fmt.Sprint([]any{program, p.number})] == 0 {
			select {
			case record := <-p.recorded:
				handled[record]++
			case <-p.ctx.Done():
				p.t.Fatalf("%s: %s has not handled the event", when, program)
			}
		}
	}
	// Allow time for a duplicate of the event to arrive.
	time.Sleep(500 * time.Millisecond)
	for len(p.recorded) > 0 {
		handled[<-p.recorded]++
	}
	for _, program := range reconnectingPrograms {
		if n := handled[fmt.Sprint([]any{program, p.number})]; n != 1 {
			p.t.Errorf("%s: %s handled the event %d times, want 1", when, program, n)
		}
	}
}

// Autobahn|JS never settles a call whose router dies. The workaround that docs/wamp.md quotes from racescall.js rejects such
// a call when the connection closes.
func TestAutobahnCallThatIsRacedAgainstTheCloseEnds(t *testing.T) {
	t.Parallel()
	router := newRestartableCluster(t, 1, fmt.Sprintf(reconnectRealm, ""))[0]
	router.start(t)
	caller := startExample(t, []string{"node", "autobahn/racescall.js", fmt.Sprintf("ws://127.0.0.1:%d/ws", router.port)})
	caller.awaitOutput("answered")
	caller.awaitOutput("the call has arrived")
	if err := router.running.Kill(); err != nil {
		t.Fatal(err)
	}
	caller.awaitOutput("the connection closed; the call may have run")
}
