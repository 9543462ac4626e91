package routertest

import (
	"context"
	"io"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/memnet"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// ClientIP is the address from which NetDial, Dial and Join connect.
const ClientIP = "10.0.1.1"

// ClientHost adds a separate host for clients, so that a test can pause or cut off those clients alone.
func (c *Cluster) ClientHost(ip string) *memnet.Host {
	defer c.Net.Withdraw(ip)
	return c.Net.Host(ip)
}

// Address returns host and port at which a replica serves clients.
func (c *Cluster) Address(i int) string { return c.IP(i) + clientPort }

// NetDial connects from ClientIP to an address of the in-memory network.
func (c *Cluster) NetDial(ctx context.Context, _, address string) (net.Conn, error) {
	return c.clients.Dial(ctx, address)
}

// Dial connects to a replica by WebSocket. The connection is closed at the end of the test.
func (c *Cluster) Dial(i int, f wamp.Format) transport.Conn {
	c.t.Helper()
	return c.DialFrom(c.clients, "ws://"+c.Address(i)+"/ws", f)
}

// DialFrom is like Dial but connects from the given host to the given URL.
func (c *Cluster) DialFrom(from *memnet.Host, url string, f wamp.Format) transport.Conn {
	c.t.Helper()
	dialer := transport.Dialer{NetDial: func(ctx context.Context, _, address string) (net.Conn, error) { return from.Dial(ctx, address) }}
	conn, err := dialer.Dial(c.t.Context(), url, f)
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() {
		conn.Abort()
		<-conn.Done()
	})
	return conn
}

// Join returns an anonymous session of Realm at a replica.
func (c *Cluster) Join(i int) *wamptest.Client {
	c.t.Helper()
	return c.JoinWith(i, nil)
}

// JoinWith is Join with details for HELLO.
func (c *Cluster) JoinWith(i int, details map[string]any) *wamptest.Client {
	c.t.Helper()
	client, err := wamptest.Enter(c.t, c.Dial(i, wamp.MessagePack), wamptest.HelloWith(Realm, wamp.MessagePack, details), nil)
	if err != nil {
		c.t.Fatal(err)
	}
	return client
}

// HTTP returns an HTTP client that uses the in-memory network.
func (c *Cluster) HTTP() *http.Client {
	return &http.Client{Transport: &http.Transport{DialContext: c.NetDial, DisableKeepAlives: true, DisableCompression: true}}
}

// AdminRequest returns a GET request to the admin port of replica i, with the token.
func (c *Cluster) AdminRequest(i int, path string) *http.Request {
	c.t.Helper()
	request, err := http.NewRequestWithContext(context.Background(), http.MethodGet, "http://"+c.IP(i)+adminPort+path, http.NoBody)
	if err != nil {
		c.t.Fatal(err)
	}
	request.Header.Set("Authorization", "Bearer "+adminToken)
	return request
}

// Admin sends a GET request to the admin port of replica i and returns the body. Any status but 200 fails the test.
func (c *Cluster) Admin(i int, path string) string {
	c.t.Helper()
	response, err := c.HTTP().Do(c.AdminRequest(i, path))
	if err != nil {
		c.t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		c.t.Fatalf("GET %s: status %s, body %s, error %v; want status 200", path, response.Status, body, err)
	}
	return string(body)
}

// Metrics maps each series to its value. Keys lack the prefix wamp_router_, as in sessions{realm="realm1"}.
type Metrics map[string]float64

// Metrics returns the metrics summed over the given replicas, or over all running replicas if none is given.
func (c *Cluster) Metrics(replicas ...int) Metrics {
	c.t.Helper()
	if len(replicas) == 0 {
		replicas = c.Running()
	}
	sums := Metrics{}
	for _, i := range replicas {
		if err := sums.Add(c.Admin(i, "/metrics")); err != nil {
			c.t.Fatal(err)
		}
	}
	return sums
}

// Add parses a router's /metrics response and adds its values to m.
func (m Metrics) Add(page string) error {
	for line := range strings.SplitSeq(page, "\n") {
		line, ok := strings.CutPrefix(line, "wamp_router_")
		if !ok {
			continue
		}
		space := strings.LastIndexByte(line, ' ')
		value, err := strconv.ParseFloat(line[space+1:], 64)
		if err != nil {
			return err
		}
		m[line[:space]] += value
	}
	return nil
}

// Sum adds up the series of a metric whose labels contain all the given texts.
func (m Metrics) Sum(name string, having ...string) (sum float64) {
	for series, value := range m {
		of, labels, _ := strings.Cut(series, "{")
		if of == name && !slices.ContainsFunc(having, func(text string) bool { return !strings.Contains(labels, text) }) {
			sum += value
		}
	}
	return sum
}
