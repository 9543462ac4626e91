package load

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"strings"
	"time"

	nexus "github.com/gammazero/nexus/v3/client"
	nexuswamp "github.com/gammazero/nexus/v3/wamp"
	"github.com/nats-io/nats.go"

	"github.com/wamp-operator/wamp-operator/internal/loadgen"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/process"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/wire"
)

// These constants name the compared client libraries.
const (
	// Call is router/client with a goroutine for each call in flight. Go is the same client without those goroutines.
	Call  = "router/client, Call"
	Go    = "router/client, Go"
	Nexus = "nexus's client"
	NATS  = "nats.go"
)

// LibrarySpec describes a load like the generator's, which a client library produces in its own process.
type LibrarySpec struct {
	Spec
	Library string
}

// libraryConn is a connection of a library.
type libraryConn interface {
	serve(policy string) error
	// lane adds one sequence of calls to g. Each call sends text and expects it as the result.
	lane(g *loadgen.Generator, text string)
	close()
}

var dialers = map[string]func(address string) (libraryConn, error){
	Call: func(address string) (libraryConn, error) { return dialOwn(address, false) },
	Go:   func(address string) (libraryConn, error) { return dialOwn(address, true) },
	Nexus: func(address string) (libraryConn, error) {
		c, err := nexus.ConnectNet(context.Background(), "tcp://"+address+"/", nexus.Config{
			Realm: wire.Realm, Serialization: nexus.MSGPACK, Logger: log.New(io.Discard, "", 0),
		})
		return nexusConn{c}, err
	},
	NATS: func(address string) (libraryConn, error) {
		c, err := nats.Connect("nats://" + address)
		return natsConn{c}, err
	},
}

type ownConn struct {
	c     *client.Client
	async bool
}

func dialOwn(address string, async bool) (libraryConn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), propagation)
	defer cancel()
	c, err := client.Dial(ctx, client.Config{Addresses: []string{"tcp://" + address}, Realm: wire.Realm})
	return ownConn{c, async}, err
}

func (o ownConn) serve(policy string) error {
	echo := func(_ context.Context, call *client.Invocation) (any, error) { return call, nil }
	_, err := o.c.Register(context.Background(), wire.Procedure, echo, client.Options{"invoke": policy})
	return err
}

func (o ownConn) lane(g *loadgen.Generator, text string) {
	check := func(result *client.Result) error {
		got := ""
		if err := result.Decode(&got); err != nil {
			return err
		}
		return echoed(got, text)
	}
	if o.async {
		g.Call(o.c, check, wire.Procedure, text)
		return
	}
	g.Repeat(func() error {
		result, err := o.c.Call(context.Background(), wire.Procedure, text)
		if err != nil {
			return err
		}
		return check(result)
	})
}

func (o ownConn) close() { o.c.Close() }

type nexusConn struct{ c *nexus.Client }

func (n nexusConn) serve(policy string) error {
	return n.c.Register(wire.Procedure, func(_ context.Context, i *nexuswamp.Invocation) nexus.InvokeResult {
		return nexus.InvokeResult{Args: i.Arguments}
	}, nexuswamp.Dict{"invoke": policy})
}

func (n nexusConn) lane(g *loadgen.Generator, text string) {
	g.Repeat(func() error {
		result, err := n.c.Call(context.Background(), wire.Procedure, nil, nexuswamp.List{text}, nil, nil)
		if err != nil || len(result.Arguments) != 1 {
			return errors.Join(err, errors.New("no result"))
		}
		got, _ := nexuswamp.AsString(result.Arguments[0])
		return echoed(got, text)
	})
}

func (n nexusConn) close() { _ = n.c.Close() }

type natsConn struct{ c *nats.Conn }

func (n natsConn) serve(string) error {
	_, err := n.c.QueueSubscribe(wire.Procedure, "callees", func(m *nats.Msg) { _ = m.Respond(m.Data) })
	return errors.Join(err, n.c.Flush())
}

func (n natsConn) lane(g *loadgen.Generator, text string) {
	g.Repeat(func() error {
		m, err := n.c.RequestWithContext(context.Background(), wire.Procedure, []byte(text))
		if err != nil {
			return err
		}
		return echoed(string(m.Data), text)
	})
}

func (n natsConn) close() { n.c.Close() }

func echoed(got, want string) error {
	if got != want {
		return errors.New("the result differs from the argument")
	}
	return nil
}

// RunLibrary generates the load of spec with a client library.
func RunLibrary(spec LibrarySpec) (*Report, error) {
	dial := dialers[spec.Library]
	if dial == nil {
		return nil, fmt.Errorf("unknown library %q", spec.Library)
	}
	text := strings.Repeat("sixteen letters.", (spec.Size+15)/16)[:spec.Size]
	var g loadgen.Generator
	for range spec.Callees {
		c, err := dial(spec.CalleeAddress)
		if err != nil {
			return nil, err
		}
		defer c.close()
		if err := c.serve(spec.Policy); err != nil {
			return nil, fmt.Errorf("registering: %w", err)
		}
	}
	for range spec.Callers {
		c, err := dial(spec.CallerAddress)
		if err != nil {
			return nil, err
		}
		defer c.close()
		for range spec.InFlight {
			c.lane(&g, text)
		}
	}
	return Measure(&g, spec.Warmup, spec.Duration, spec.Servers), nil
}

// Measure measures a running generator after a warm-up, and stops it. The report includes the failures during the warm-up.
func Measure(g *loadgen.Generator, warmup, duration time.Duration, servers []int) *Report {
	time.Sleep(warmup)
	before, own, since, warm := process.CPU(servers...), process.Own(), time.Now(), g.Latencies()
	time.Sleep(duration)
	h := g.Latencies().Since(warm)
	r := &Report{
		Seconds: time.Since(since).Seconds(), ServerCPU: process.CPU(servers...) - before, GeneratorCPU: process.Own() - own,
		Calls: h.Count, P50: h.Quantile(0.5), P99: h.Quantile(0.99), P999: h.Quantile(0.999),
	}
	g.Stop()
	r.GeneratorBusy, r.Errors = r.GeneratorCPU.Seconds()/r.Seconds, g.Failures()
	return r
}

// Libraries lists all client libraries, in the order of the table.
var Libraries = []string{Go, Call, Nexus, NATS}
