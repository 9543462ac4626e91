package load

import "time"

// pace makes the callers call at their rate, in turn and at even intervals. A call's latency counts from when it is really sent. The
// generator can be late because it sleeps in whole milliseconds, and that delay must not count against the server.
func (g *generator) pace(d time.Duration) error {
	gap := time.Second / time.Duration(g.spec.Rate*len(g.callers))
	began := time.Now()
	for made := 0; ; {
		elapsed := time.Since(began)
		if elapsed >= d {
			return nil
		}
		for ; time.Duration(made)*gap <= elapsed; made++ {
			c := g.callers[made%len(g.callers)]
			c.call(c.conn, g.now())
		}
		if err := g.loop.FlushAll(); err != nil {
			return err
		}
		if err := g.loop.Step(time.Millisecond); err != nil {
			return err
		}
	}
}
