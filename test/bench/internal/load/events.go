package load

import (
	"fmt"
	"time"

	"github.com/wamp-operator/wamp-operator/test/bench/internal/loop"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/wire"
)

// publisher sends the next burst of events when every subscriber has received the previous burst.
type publisher struct {
	g       *generator
	codec   wire.Codec
	conn    *loop.Conn
	last    uint64 // request ID of the last publication
	missing int    // deliveries of the current burst that have not arrived
	sent    int64
}

// connectForEvents connects the subscribers, and the publisher last.
func (g *generator) connectForEvents() error {
	p := &publisher{g: g}
	g.publisher = p
	for i := range g.spec.Callees + 1 {
		conn, err := g.dial(i, g.spec.CallerAddress)
		if err != nil {
			return err
		}
		if i < g.spec.Callees {
			if err := conn.Ask(conn.Subscribe(nil)); err != nil {
				return fmt.Errorf("subscribing: %w", err)
			}
		}
		p.codec = conn.Codec
		if p.conn, err = g.add(conn, p.receiver(conn.Codec)); err != nil {
			return err
		}
	}
	return nil
}

func (p *publisher) burst() {
	p.missing, p.sent = p.g.spec.InFlight*p.g.spec.Callees, p.g.now()
	for range p.g.spec.InFlight {
		p.last++
		p.conn.Out = p.codec.Publish(p.conn.Out, p.last)
	}
	p.conn.Flush()
}

func (p *publisher) receiver(codec wire.Codec) loop.Handler {
	return func(c *loop.Conn, b []byte) (int, error) {
		now := p.g.now()
		return each(codec, b, func(m *wire.Message) error {
			switch m.Kind {
			case wire.Ping:
				c.Out = codec.Pong(c.Out, m)
				c.Flush()
			case wire.Failure:
				return fmt.Errorf("in place of an event: %s", m.Reason)
			case wire.Event:
				if p.g.measuring {
					p.g.calls++
					p.g.latency.Add(time.Duration(now - p.sent))
				}
				if p.missing--; p.missing == 0 && p.g.sending {
					p.burst()
				}
			}
			return nil
		})
	}
}
