package load

import (
	"fmt"
	"time"

	"github.com/wamp-operator/wamp-operator/test/bench/internal/loop"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/wire"
)

// callee returns a handler that answers each call with the call's arguments.
func (g *generator) callee(codec wire.Codec) loop.Handler {
	counted := false
	return func(c *loop.Conn, b []byte) (int, error) {
		return each(codec, b, func(m *wire.Message) error {
			switch m.Kind {
			case wire.Invocation:
				if g.measuring && !counted {
					counted = true
					g.activeCallees++
				}
				c.Out = codec.Answer(c.Out, m)
				c.Flush()
			case wire.Ping:
				c.Out = codec.Pong(c.Out, m)
				c.Flush()
			}
			return nil
		})
	}
}

// caller keeps a number of calls in flight: each answer is followed by the next call.
type caller struct {
	g     *generator
	codec wire.Codec
	conn  *loop.Conn
	last  uint64 // request ID of the last call
	open  int    // calls without an answer
	// sent holds the start time of each open call, indexed by its id modulo the length. 0 means that no call is open there.
	sent []int64
	// failed is the reason of the last answer that was not a result.
	failed string
}

func (c *caller) call(conn *loop.Conn, now int64) {
	c.last++
	if len(c.sent) == 0 {
		c.sent = make([]int64, 1024)
	}
	for c.sent[c.at(c.last)] != 0 { // a very old call still occupies this slot
		c.grow()
	}
	c.sent[c.at(c.last)] = now
	c.open++
	conn.Out = c.codec.Call(conn.Out, c.last)
	conn.Flush()
}

func (c *caller) at(id uint64) int { return int(id % uint64(len(c.sent))) }

func (c *caller) grow() {
	old, first := c.sent, c.last-uint64(len(c.sent))
	c.sent = make([]int64, 2*len(old))
	for id := first; id < c.last; id++ {
		c.sent[c.at(id)] = old[id%uint64(len(old))]
	}
}

// handle processes the answers of one read. They all get the time of that read.
func (c *caller) handle(conn *loop.Conn, b []byte) (int, error) {
	now := c.g.now()
	return each(c.codec, b, func(m *wire.Message) error {
		switch m.Kind {
		case wire.Ping:
			conn.Out = c.codec.Pong(conn.Out, m)
			conn.Flush()
			return nil
		case wire.Result, wire.Failure:
		default:
			return nil
		}
		sent := c.sent[c.at(m.ID)]
		if sent == 0 {
			return fmt.Errorf("call %d was answered twice", m.ID)
		}
		c.sent[c.at(m.ID)] = 0
		c.open--
		c.failed = m.Reason
		if c.g.measuring {
			if m.Kind == wire.Result {
				c.g.calls++
				c.g.latency.Add(time.Duration(now - sent))
			} else {
				c.g.errors[m.Reason]++
			}
		}
		if c.g.sending && c.g.spec.Rate == 0 {
			c.call(conn, now)
		}
		return nil
	})
}

// probe repeats a call until it gets a result, which shows that the registrations have reached the servers.
func (c *caller) probe() error {
	for end := time.Now().Add(propagation); time.Now().Before(end); {
		c.call(c.conn, c.g.now())
		if err := c.g.loop.FlushAll(); err != nil {
			return err
		}
		for c.open > 0 && time.Now().Before(end) {
			if err := c.g.loop.Step(time.Second); err != nil {
				return err
			}
		}
		if c.open == 0 && c.failed == "" {
			return nil
		}
		if err := c.g.runFor(10 * time.Millisecond); err != nil {
			return err
		}
	}
	return fmt.Errorf("%w within %v, the last with %q", errRefused, propagation, c.failed)
}
