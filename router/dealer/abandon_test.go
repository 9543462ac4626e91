package dealer

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/budget"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestAbandonedInvocationsAreLimited(t *testing.T) {
	for name, c := range map[string]struct {
		memory int64
		want   int
	}{
		"by their number": {1 << 30, maxAbandoned},
		"by the budget":   {10 * abandonedSize, 10},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPair(t, nil)
			memory := budget.New(c.memory, nil)
			p.callee.dealer.limits.Calls = memory
			for request := wamp.ID(1); request <= 2*maxAbandoned; request++ {
				p.call(request, nil)
				p.cancel(request, "skip")
				p.caller.conn.Sent()
				p.callee.conn.Sent()
			}
			_, kept := p.callee.OpenCalls()
			if kept != c.want || memory.Used() != int64(c.want)*abandonedSize {
				t.Errorf("%d invocations are kept and count %d bytes, want %d invocations", kept, memory.Used(), c.want)
			}
			p.yield(1)
			p.yield(2 * maxAbandoned)
			p.expect(t, "", "")
			p.callee.Leave()
			if memory.Used() != 0 {
				t.Errorf("%d bytes are counted after the callee has left", memory.Used())
			}
		})
	}
}
