package contract

import (
	"context"
	"encoding/hex"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	collector "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	"google.golang.org/grpc"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/client"
)

const shopSource = "../../examples/shop"

var stockProgram = sync.OnceValues(func() (string, error) { return goBuild("stock", "../..", "./examples/shop/stock") })

// openShop starts one instance of each service of examples/shop at a router, and waits until both answer. It returns the
// process of the orders service, which it runs with the command python.
func (f *fixture) openShop(router int, python ...string) *process {
	f.t.Helper()
	address := addressEnv(f.address(router))
	startProcess(f.t, "stock", []string{built(f.t, stockProgram)}, append(f.settings("stock"), address)...)
	env := append(f.settings("orders"), address, "PYTHONPATH=../../clients/python", "LEDGER="+filepath.Join(f.dir, "ledger.db"))
	orders := startProcess(f.t, "orders", append(python, shopSource+"/orders/orders.py"), env...)
	peer := f.peer(router)
	testwait.Poll(f.t, patience, pollInterval, "the shop to open", func() bool {
		_, stockErr := peer.Call(f.t.Context(), "com.shop.stock.price", "lamp")
		_, ordersErr := peer.Call(f.t.Context(), "com.shop.orders.recent", client.CallOptions{Timeout: patience})
		return stockErr == nil && ordersErr == nil
	})
	return orders
}

// span is a span of a program or a router. Its ids are in hex.
type span struct {
	trace, id, parent string
	what              string // the span's source, kind and name, separated by spaces
}

// printedSpans reads the lines of programs/traced.py or traced.js.
func printedSpans(p *process) []span {
	var spans []span
	for line := range strings.Lines(p.output()) {
		if f := strings.Fields(line); len(f) == 5 && strings.HasSuffix(line, "\n") {
			spans = append(spans, span{trace: f[0], id: f[1], parent: f[2], what: p.name + " " + f[3] + " " + f[4]})
		}
	}
	return spans
}

// routerSpans is an OpenTelemetry collector that records the spans which the routers export.
type routerSpans struct {
	collector.UnimplementedTraceServiceServer
	mu    sync.Mutex
	spans []span
}

func (r *routerSpans) Export(_ context.Context, request *collector.ExportTraceServiceRequest) (*collector.ExportTraceServiceResponse, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, resource := range request.ResourceSpans {
		for _, scope := range resource.ScopeSpans {
			for _, s := range scope.Spans {
				r.spans = append(r.spans, span{
					trace: hex.EncodeToString(s.TraceId), id: hex.EncodeToString(s.SpanId), parent: hex.EncodeToString(s.ParentSpanId),
					what: fmt.Sprint("router ", strings.TrimPrefix(s.Kind.String(), "SPAN_KIND_"), " ", s.Name),
				})
			}
		}
	}
	return &collector.ExportTraceServiceResponse{}, nil
}

func (r *routerSpans) all() []span {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.spans)
}

// ancestry returns the descriptions of the spans from the root down to the span described by what. The chain begins at the oldest known
// ancestor.
func ancestry(spans []span, what string) []string {
	var chain []string
	i := slices.IndexFunc(spans, func(s span) bool { return s.what == what })
	for i >= 0 {
		child := spans[i]
		chain = slices.Insert(chain, 0, child.what)
		i = slices.IndexFunc(spans, func(s span) bool { return s.trace == child.trace && s.id == child.parent })
	}
	return chain
}

// One trace leads from JavaScript through Python and Go back to Python, and through the routers between them. The
// program in Go has no tracer, and only passes the context on.
func TestShopTrace(t *testing.T) {
	t.Parallel()
	// This call ends the test if the newest Python is not installed.
	python(t, *pythonNewest)
	f := newFixture(t)
	listener, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", net.JoinHostPort(f.ip, "0"))
	must.Succeed(t, err)
	routers := &routerSpans{}
	server := grpc.NewServer()
	collector.RegisterTraceServiceServer(server, routers)
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(server.Stop)
	f.start(setup{routers: 3, shop: true, configure: func(c *v1alpha1.RouterConfiguration) {
		c.Tracing = &v1alpha1.Tracing{Endpoint: "http://" + listener.Addr().String()}
	}})
	orders := f.openShop(0, *pythonNewest, "-B", "programs/traced.py")
	_, env := javascript(t, newestModules)
	front := startProcess(t, "front", []string{"node", "programs/traced.js"}, append(env, f.settings("front")...)...)
	if code := front.exitCode(); code != 0 {
		t.Fatalf("the front exited with %d, want status 0", code)
	}

	want := []string{
		"front CLIENT com.shop.orders.place", "router SERVER com.shop.orders.place", "router CLIENT com.shop.orders.place",
		"orders SERVER com.shop.orders.place",
		"orders CLIENT com.shop.stock.reserve", "router SERVER com.shop.stock.reserve", "router CLIENT com.shop.stock.reserve",
		"router SERVER com.shop.orders.get", "router CLIENT com.shop.orders.get",
		"orders SERVER com.shop.orders.get",
	}
	var spans []span
	testwait.Poll(t, patience, pollInterval, "all spans", func() bool {
		spans = slices.Concat(printedSpans(front), printedSpans(orders), routers.all())
		return !slices.ContainsFunc(want, func(what string) bool { return len(ancestry(spans, what)) == 0 })
	})
	if got := ancestry(spans, want[len(want)-1]); !slices.Equal(got, want) {
		t.Errorf("the trace is\n%s\nwant %q", strings.Join(got, "\n"), want)
	}
}
