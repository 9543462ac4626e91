package figures

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
	"github.com/wamp-operator/wamp-operator/test/chaos/client"
)

const (
	noisyRealm  = "noisy"
	standbysURI = "noisy.standbys"
	heldPrefix  = "noisy.held."
	noisyTopic  = "noisy.topic"
)

// noise is a heavy load that one realm produces. what is its description, with a format verb for the size.
type noise struct {
	what   string
	size   int
	make   func(n *neighbour, size int) error
	limits v1alpha1.RouterLimits
	// throttled gives the first router a CPU limit of 100m while the load runs.
	throttled bool
}

var smallMemory = v1alpha1.RouterLimits{Memory: new(resource.MustParse("64Mi"))}

var noises = []noise{
	{what: "40,000 events to %s subscribers at another router", size: 900, make: (*neighbour).fanOut},
	{what: "%s callees with `failover` that end together", size: 300, make: (*neighbour).endStandbys},
	{what: "%s subscriptions, with 64 MiB of memory", size: 10_000, make: subscriptions(0), limits: smallMemory},
	{what: "%s subscriptions of 1 kB, with 64 MiB of memory", size: 50_000, make: subscriptions(950), limits: smallMemory},
	{what: "%s held calls to distinct URIs, with 64 MiB of memory", size: 40_000, make: (*neighbour).holdCalls, limits: smallMemory},
	{what: "events of 15 MB that are converted to JSON: %s", size: 1, make: (*neighbour).convertEvents},
	{what: "%s clients that arrive at a router with a CPU limit of 100m", size: 1000, make: (*neighbour).arrive, throttled: true},
}

// connect joins clients at a router, 64 at a time, and calls prepare for each. It returns them in their order.
func (n *neighbour) connect(router, count int, prepare func(i int, p *client.Plain) error) ([]*client.Plain, error) {
	if most, err := descriptors(count); err != nil || most < count {
		return nil, errors.Join(err, fmt.Errorf("too few files may be open for %d clients", count))
	}
	clients := make([]*client.Plain, count)
	failures := make([]error, 64)
	var joining sync.WaitGroup
	for worker := range failures {
		joining.Go(func() {
			for i := worker; i < count && failures[worker] == nil; i += len(failures) {
				p, err := n.open(router)
				if err == nil {
					err = p.Join(noisyRealm, "", "")
				}
				if err == nil && prepare != nil {
					err = prepare(i, p)
				}
				clients[i] = p
				failures[worker] = err
			}
		})
	}
	joining.Wait()
	for _, err := range failures {
		if err != nil {
			return nil, fmt.Errorf("a client of the noisy realm: %w", err)
		}
	}
	return clients, nil
}

// fanOut publishes a burst, and waits until the first subscriber has all of it.
func (n *neighbour) fanOut(subscribers int) error {
	const events = 40_000
	readers, err := n.connect(1, subscribers, func(_ int, p *client.Plain) error { return requestURI(p, wamp.Subscribe, noisyTopic, nil) })
	if err != nil {
		return err
	}
	for _, p := range readers[1:] {
		go func() { _, _ = io.Copy(io.Discard, p.Conn) }()
	}
	publishers, err := n.connect(0, 1, nil)
	if err != nil {
		return err
	}
	burst := make([]*wamp.Message, events)
	for i := range burst {
		burst[i] = &wamp.Message{Type: wamp.Publish, Request: wamp.ID(i + 1), URI: noisyTopic, Payload: wamp.MustPayload(wamp.MessagePack, []any{1}, nil)}
	}
	go func() { _ = publishers[0].Send(burst...) }() // If Send fails, the subscriber below misses its events.
	var m wamp.Message
	for range events {
		if err := readers[0].Next(&m); err != nil {
			return fmt.Errorf("a subscriber of the noisy realm: %w", err)
		}
	}
	return nil
}

// endStandbys registers named callees, and ends them in the order of their arrival.
func (n *neighbour) endStandbys(count int) error {
	var callees []*client.Plain
	for i := range count {
		p, err := n.open(0)
		if err != nil {
			return err
		}
		details := map[string]any{
			"roles":     map[string]any{"callee": map[string]any{"features": map[string]any{"shared_registration": true}}},
			"authextra": map[string]any{"instance": fmt.Sprintf("pod-%d", i)},
		}
		var welcome wamp.Message
		if err := errors.Join(p.Send(&wamp.Message{Type: wamp.Hello, URI: noisyRealm, Dict: wamp.MustDict(wamp.MessagePack, details)}), p.Next(&welcome)); err != nil {
			return err
		}
		if err := requestURI(p, wamp.Register, standbysURI, map[string]any{"invoke": "first"}); err != nil {
			return err
		}
		callees = append(callees, p)
	}
	for _, p := range callees {
		_ = p.Close()
	}
	return n.pause(2 * time.Second)
}

// subscriptions returns a load that creates subscriptions with padded URIs. Each client stops at its first refusal.
func subscriptions(padding int) func(*neighbour, int) error {
	const perClient = 1000
	return func(n *neighbour, count int) error {
		_, err := n.connect(0, count/perClient, func(i int, p *client.Plain) error {
			for k := range perClient {
				err := requestURI(p, wamp.Subscribe, fmt.Sprintf("noisy.t%d_%d%s", i, k, strings.Repeat("x", padding)), nil)
				if errors.Is(err, errRefused) {
					return nil
				}
				if err != nil {
					return err
				}
			}
			return nil
		})
		return err
	}
}

// holdCalls sends calls that find no callee, for as long as the router reads them.
func (n *neighbour) holdCalls(count int) error {
	const perClient = 20_000
	_, err := n.connect(0, count/perClient, func(i int, p *client.Plain) error {
		go func() { _, _ = io.Copy(io.Discard, p.Conn) }()
		calls := make([]*wamp.Message, perClient)
		for k := range calls {
			calls[k] = &wamp.Message{Type: wamp.Call, Request: wamp.ID(k + 1), URI: fmt.Sprintf("%sd%d_%d", heldPrefix, i, k)}
		}
		go func() { _ = p.Send(calls...) }() // Send may block, because the router may stop reading.
		return nil
	})
	return errors.Join(err, n.pause(5*time.Second))
}

// convertEvents publishes lists of booleans in MessagePack, which are six times as large in JSON.
func (n *neighbour) convertEvents(count int) error {
	const booleans = 15_000_000
	var dialer transport.Dialer
	subscriber, err := dialer.Dial(n.ctx, "ws://"+n.routers[1]+"/ws", wamp.JSON)
	if err != nil {
		return err
	}
	context.AfterFunc(n.ctx, subscriber.Abort) // The reference also keeps the garbage collector from closing the connection.
	for _, request := range []string{`[1,"noisy",{"roles":{"subscriber":{}}}]`, `[32,1,{},"` + noisyTopic + `"]`} {
		if err := subscriber.SendEncoded([]byte(request)); err != nil {
			return err
		}
		if _, err := subscriber.ReadMessage(); err != nil {
			return err
		}
	}
	const array32, falseValue = 0xdd, 0xc2
	args := append(binary.BigEndian.AppendUint32([]byte{array32}, booleans), bytes.Repeat([]byte{falseValue}, booleans)...)
	_, err = n.connect(0, 1, func(_ int, p *client.Plain) error {
		for i := range count {
			event := &wamp.Message{Type: wamp.Publish, Request: wamp.ID(i + 1), URI: noisyTopic, Payload: wamp.Payload{Format: wamp.MessagePack, Args: args}}
			if err := p.Send(event); err != nil {
				return err
			}
		}
		return nil
	})
	return errors.Join(err, n.pause(2*time.Second))
}

// arrive makes clients log in, register and subscribe at the first router.
func (n *neighbour) arrive(count int) error {
	_, err := n.connect(0, count, func(i int, p *client.Plain) error {
		uri := fmt.Sprintf("noisy.arrived.n%d", i)
		return errors.Join(requestURI(p, wamp.Register, uri, nil), requestURI(p, wamp.Subscribe, uri, nil))
	})
	return err
}

// limitCPU moves a process into a new control group with a CPU limit of 100m. lift removes that group.
func limitCPU(pid int) (lift func() error, err error) {
	root := "/sys/fs/cgroup/cpu"
	file := "cpu.cfs_quota_us"
	limit := "10000"
	if _, err := os.Stat(root); err != nil { // Without this directory, the host uses cgroup v2.
		root = "/sys/fs/cgroup"
		file = "cpu.max"
		limit = "10000 100000"
	}
	group := filepath.Join(root, fmt.Sprintf("wamp-figures-%d", pid))
	if err := os.Mkdir(group, 0o755); err != nil {
		return nil, err
	}
	moveTo := func(dir string) error {
		return os.WriteFile(filepath.Join(dir, "cgroup.procs"), []byte(strconv.Itoa(pid)), 0)
	}
	lift = func() error { return errors.Join(moveTo(root), os.Remove(group)) }
	if err := errors.Join(os.WriteFile(filepath.Join(group, file), []byte(limit), 0), moveTo(group)); err != nil {
		return nil, errors.Join(err, lift())
	}
	return lift, nil
}
