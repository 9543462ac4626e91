package contest

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/process"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/wire"
)

const (
	poolWorkers = 8
	poolCallers = 9
	poolWork    = 100 * time.Millisecond // the duration of a call
	poolWait    = 500 * time.Millisecond // the longest wait for a worker
	poolTimeout = time.Second            // the timeout of a call
)

// worker does one call at a time. Like most handlers, it finishes a call whose caller has given up.
type worker struct {
	mu        sync.Mutex
	busyUntil time.Time
}

// work returns when the worker has done this call and the earlier ones, or when ctx ends.
func (w *worker) work(ctx context.Context) {
	w.mu.Lock()
	wait := max(time.Until(w.busyUntil), 0) + poolWork
	w.busyUntil = time.Now().Add(wait)
	w.mu.Unlock()
	select {
	case <-time.After(wait):
	case <-ctx.Done():
	}
}

// dropBacklog resets the worker to idle, so that a measurement is not affected by the previous one.
func (w *worker) dropBacklog() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.busyUntil = time.Time{}
}

// pool is the workers behind one balancer.
type pool struct {
	workers  [poolWorkers]worker
	call     func(n int) error
	cleanups []func()
}

func (p *pool) onStop(f func()) { p.cleanups = append(p.cleanups, f) }

func (p *pool) stop() {
	for _, f := range slices.Backward(p.cleanups) {
		f()
	}
}

// behindRouters returns a function that spreads the workers and callers of a pool over three routers.
// The parameter more holds additional YAML fields of the WampProcedure.
func (cfg Config) behindRouters(policy, more string) func(context.Context, string, *pool) error {
	cfg.Policy = policy
	cfg.current = Work{Setting: fmt.Sprintf("%s, timeout: %v%s", oneAtATime, poolTimeout, more)}
	return func(ctx context.Context, dir string, p *pool) error {
		routers, err := cfg.start(ctx, Ours, dir, 3)
		if err != nil {
			return err
		}
		p.onStop(routers.stop)
		addresses := routers.address[wire.Raw]
		var clients []*client.Client
		for i := range poolWorkers + poolCallers {
			c, err := client.Dial(ctx, client.Config{Addresses: []string{"tcp://" + addresses[i%len(addresses)]}, Realm: wire.Realm})
			if err != nil {
				return err
			}
			p.onStop(c.Close)
			clients = append(clients, c)
		}
		running, stopWorkers := context.WithCancel(ctx)
		p.onStop(stopWorkers)
		for i := range p.workers {
			handler := func(context.Context, *client.Invocation) (any, error) {
				p.workers[i].work(running)
				return nil, nil
			}
			if _, err := clients[i].Register(ctx, wire.Procedure, handler, client.Options{"invoke": policy}); err != nil {
				return err
			}
		}
		p.call = func(n int) error {
			_, err := clients[poolWorkers+n%poolCallers].Call(ctx, wire.Procedure)
			return err
		}
		return nil
	}
}

// behindHAProxy serves the workers of a pool over HTTP, with the same limits as behind the routers.
func behindHAProxy(ctx context.Context, dir string, p *pool) error {
	var servers strings.Builder
	body := wire.Payload{Size: 16}.JSON()
	for i := range p.workers {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			p.workers[i].work(ctx)
			_, _ = w.Write(body) // post expects an echo
		}))
		p.onStop(server.Close)
		fmt.Fprintf(&servers, "  server worker%d %s maxconn 1\n", i, server.Listener.Addr())
	}
	ports, err := process.FreePorts(1)
	if err != nil {
		return err
	}
	address := loopback(ports[0])
	file := filepath.Join(dir, "haproxy.cfg")
	content := fmt.Sprintf(`global
  maxconn 2000
listen pool
  mode http
  bind %s
  balance roundrobin
  timeout queue %v
  timeout connect %[3]v
  timeout server %[3]v
  timeout client 1m
%s`, address, poolWait, poolTimeout, servers.String())
	if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
		return err
	}
	proxy, err := process.Start(ctx, dir, "haproxy", []string{address}, "haproxy", "-f", file)
	if err != nil {
		return err
	}
	p.onStop(proxy.Stop)
	c := &http.Client{Timeout: poolTimeout, Transport: &http.Transport{MaxIdleConnsPerHost: 1000}}
	p.onStop(c.CloseIdleConnections)
	p.call = func(int) error { return post(ctx, c, "http://"+address+"/", body) }
	return nil
}
