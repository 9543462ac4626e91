package figures

import (
	"context"
	"fmt"
	"strings"
	"time"

	"golang.org/x/sys/unix"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/router/wamp"
	"github.com/wamp-operator/wamp-operator/test/chaos/client"
	"github.com/wamp-operator/wamp-operator/test/chaos/lab"
)

// inLine is how many times the cost may grow when the size grows ten times.
const inLine = 12

// sized is something that clients send in different sizes.
type sized struct {
	what          string
	usual, count  int
	message       func(i, size int) *wamp.Message
	wantsNoAnswer bool
}

var sizes = []sized{
	{what: "wildcard patterns, 10 and 100 components", usual: 10, count: 5000, message: func(i, size int) *wamp.Message {
		return &wamp.Message{
			Type: wamp.Subscribe, Dict: wamp.MustDict(wamp.MessagePack, map[string]any{"match": "wildcard"}),
			URI: fmt.Sprintf("figures.p%d.", i) + strings.Repeat(".part", size-3),
		}
	}},
	{what: "URIs of registrations, 400 and 4000 bytes", usual: 400, count: 2000, message: func(i, size int) *wamp.Message {
		start := fmt.Sprintf("figures.p%d.", i)
		return &wamp.Message{Type: wamp.Register, URI: start + strings.Repeat("x", size-len(start))}
	}},
	{what: "calls that are held, 10 and 100 kB", usual: 10_000, count: 200, wantsNoAnswer: true, message: func(_, size int) *wamp.Message {
		payload := wamp.MustPayload(wamp.MessagePack, []any{strings.Repeat("x", size)}, nil)
		return &wamp.Message{Type: wamp.Call, URI: heldURI, Payload: payload}
	}},
}

// tenfold compares what a router needs for things of the usual size and for some that are ten times as large.
func tenfold(ctx context.Context, b *Bench) (rows []Row, err error) {
	held := declared("held", heldURI)
	held.Spec.Hold = &metav1.Duration{Duration: time.Minute}
	for _, s := range sizes {
		var costs [2]cost
		for i, size := range []int{s.usual, 10 * s.usual} {
			c, err := started(b.prepareLab(ctx, lab.Config{Replicas: 1, Documents: []any{openRealm(), held}, Pprof: true}))
			if err != nil {
				return rows, err
			}
			costs[i], err = s.measure(c, size)
			c.close()
			if err != nil {
				return rows, fmt.Errorf("%s: %w", s.what, err)
			}
			b.say("%d %s, size %d: %s of a processor, %s", s.count, s.what, size, short(costs[i].busy), megabytes(costs[i].heap))
		}
		busy, heap := float64(costs[1].busy)/float64(costs[0].busy), float64(costs[1].heap)/float64(costs[0].heap)
		rows = append(rows, Row{"ten times the size, " + s.what + ": processor time and memory of the router", fmt.Sprintf("< %d times", inLine),
			fmt.Sprintf("%.1f and %.1f times", busy, heap), busy < inLine && heap < inLine})
	}
	return rows, nil
}

type cost struct {
	busy time.Duration
	heap int64
}

func (s *sized) measure(c *cluster, size int) (spent cost, err error) {
	p, err := c.plain(0)
	if err != nil {
		return spent, err
	}
	defer p.Close()
	before, err := c.collected()
	if err != nil {
		return spent, err
	}
	go func() {
		for i := range s.count {
			m := s.message(i, size)
			m.Request = wamp.ID(i + 1)
			if p.Send(m) != nil {
				return // the reader says why
			}
		}
	}()
	if err := s.await(c, p); err != nil {
		return spent, err
	}
	after, err := c.collected()
	return cost{after.busy - before.busy, after.heap - before.heap}, err
}

// await returns when the router has taken all.
func (s *sized) await(c *cluster, p *client.Plain) error {
	if s.wantsNoAnswer {
		held := fmt.Sprintf("wamp_router_calls_held{realm=%q} %d\n", realm, s.count)
		for {
			metrics, err := c.admin(c.ctx, c.Replicas[0], "/metrics")
			if err != nil || strings.Contains(metrics, held) {
				return err
			}
			if err := c.pause(20 * time.Millisecond); err != nil {
				return err
			}
		}
	}
	got, err := answers(p, s.count)
	if err == nil && got[wamp.Error] > 0 {
		err = fmt.Errorf("%d of %d were refused", got[wamp.Error], s.count)
	}
	return err
}

// collected returns what the replica has cost until now, without garbage.
func (c *cluster) collected() (cost, error) {
	r := c.Replicas[0]
	busy, err := processorTime(r)
	if err != nil {
		return cost{}, err
	}
	if _, err := c.admin(c.ctx, r, "/debug/pprof/heap?gc=1"); err != nil {
		return cost{}, err
	}
	m, err := c.memory(c.ctx, r)
	return cost{busy, m.objects}, err
}

// processorTime returns how long the process of a replica has run on processors.
func processorTime(r *lab.Replica) (time.Duration, error) {
	var clock unix.Timespec
	// The clock of a process has its id in it: see clock_getcpuclockid(3).
	err := unix.ClockGettime(int32(^r.PID()<<3|2), &clock)
	return time.Duration(clock.Nano()), err
}
