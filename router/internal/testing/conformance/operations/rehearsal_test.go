package operations_test

import (
	"context"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view/incidents"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/config"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// rehearsal is a running development cluster with the service orders.
type rehearsal struct {
	t *testing.T
	// routers holds the routers as they were at the start. The tests restart the first one.
	routers []*router.Router
	// exit ends Dev.Run, as Ctrl-C does, and waits for it.
	exit func()
}

func startRehearsal(t *testing.T, moreDocuments ...string) *rehearsal {
	t.Helper()
	t.Parallel()
	path := filepath.Join(t.TempDir(), "docs.yaml")
	if err := os.WriteFile(path, []byte(routertest.OpenRealm+routertest.Service("orders", "standbys: 0")+strings.Join(moreDocuments, "")), 0o600); err != nil {
		t.Fatal(err)
	}
	dev := suite.Start(t, 3, func(c *router.DevConfig) { c.Documents = []string{path} })
	r := &rehearsal{t: t, routers: slices.Clone(dev.Routers)}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		if err := dev.Run(ctx); err != nil {
			t.Error(err)
		}
	})
	r.exit = func() {
		cancel()
		running.Wait()
	}
	t.Cleanup(r.exit)
	suite.Eventually(t, "the start of the history", func() bool { return !r.history().Since.IsZero() })
	return r
}

func (r *rehearsal) history() *incidents.History {
	history := suite.Inspect[incidents.History](r.t, r.routers[2], "/v1/history")
	return &history
}

func (r *rehearsal) join(at int, name string) *wamptest.Client {
	r.t.Helper()
	hello := wamptest.HelloWith(routertest.Realm, wamp.JSON, map[string]any{"authextra": map[string]any{"instance": name}})
	client, err := wamptest.Enter(r.t, wamptest.Dial(r.t, suite.WebSocket(r.routers[at]), wamp.JSON), hello, nil)
	if err != nil {
		r.t.Fatal(err)
	}
	return client
}

// instance registers orders.get, and returns the client and its invocations.
func (r *rehearsal) instance(at int, name string) (*wamptest.Client, <-chan *wamptest.Message) {
	r.t.Helper()
	client := r.join(at, name)
	invocations := make(chan *wamptest.Message, 1)
	if _, err := client.Register("orders.get", map[string]any{"invoke": "first"}, func(m *wamptest.Message) { invocations <- m }); err != nil {
		r.t.Fatal(err)
	}
	return client, invocations
}

func (r *rehearsal) stopFirstRouter(query string) {
	r.t.Helper()
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := client.Post("http://"+r.routers[2].AdminAddress()+"/restart/dev-0?down=1h&"+query, "", nil)
	if err != nil {
		r.t.Fatal(err)
	}
	_ = response.Body.Close()
}

func (r *rehearsal) expectTakeOver(want string) {
	r.t.Helper()
	var got string
	suite.Eventually(r.t, "the take-over", func() bool {
		for _, incident := range incidents.Merge([]*incidents.History{r.history()}) {
			for i := range incident.Events {
				if incident.Events[i].Kind == incidents.ActiveInstanceChanged {
					got = incident.Events[i].Text
				}
			}
		}
		return got != ""
	})
	if !strings.Contains(got, want) {
		r.t.Errorf("the take-over is %q, want the cause %q", got, want)
	}
}

func TestDevKillsARouterWithoutALastMessage(t *testing.T) {
	r := startRehearsal(t)
	r.instance(0, "one")
	_, invocations := r.instance(1, "two")
	conn := wamptest.Dial(t, suite.WebSocket(r.routers[0]), wamp.JSON)
	if err := conn.Send(wamptest.Hello(routertest.Realm, wamp.JSON)); err != nil {
		t.Fatal(err)
	}
	wamptest.Read(t, conn)
	r.stopFirstRouter("")
	var closed *transport.CloseError
	if message, err := conn.ReadMessage(); err == nil || errors.As(err, &closed) {
		t.Errorf("the client read %q and the error %v, want neither a message nor a close frame", message, err)
	}
	r.expectTakeOver("its router was lost")
	r.join(2, "front").StartCall("orders.get")
	wamptest.Receive(t, invocations)
}

func TestDevDrainsARouterForItsWholeDrainTimeout(t *testing.T) {
	r := startRehearsal(t)
	one, invocations := r.instance(0, "one")
	r.instance(1, "two")
	caller := r.join(2, "front")
	reply := caller.StartCall("orders.get")
	invocation := wamptest.Receive(t, invocations)
	r.stopFirstRouter("drain=true")
	time.Sleep(3 * time.Second) // The call outlasts the short drain at the end of Dev.Run.
	one.Yield(invocation)
	if _, err := caller.Await(reply); err != nil {
		t.Errorf("the call failed: %v", err)
	}
	r.expectTakeOver("its router was stopping, and the instance did not reconnect")
}

func TestDevExitsPromptlyDuringARequestedDrain(t *testing.T) {
	r := startRehearsal(t)
	_, invocations := r.instance(0, "one")
	r.join(0, "front").StartCall("orders.get")
	wamptest.Receive(t, invocations)
	r.stopFirstRouter("drain=true")
	suite.Eventually(t, "the drain", func() bool { return r.routers[0].State().Draining })
	began := time.Now()
	r.exit()
	if took := time.Since(began); took > config.DefaultDrainTimeout*3/4 {
		t.Errorf("the exit took %v, want it not to wait for drainTimeout", took)
	}
}

func TestRouterWhoseDrainTimesOutIsNotSaidToBeLost(t *testing.T) {
	r := startRehearsal(t, strings.Replace(routertest.AllSides, "partitionPolicy: AllSides", "partitionPolicy: AllSides, drainTimeout: 1s", 1))
	_, invocations := r.instance(0, "one")
	r.instance(1, "two")
	caller := r.join(2, "front")
	reply := caller.StartCall("orders.get")
	wamptest.Receive(t, invocations)
	began := time.Now()
	r.stopFirstRouter("drain=true")
	if _, err := caller.Await(reply); err == nil || time.Since(began) > config.DefaultDrainTimeout*3/4 {
		t.Errorf("the call ended after %v with the error %v, want an error after the WampCluster's drainTimeout", time.Since(began), err)
	}
	r.expectTakeOver("its router was stopping")
}
