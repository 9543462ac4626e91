package dealer

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestAbandonedInvocationsAreLimited(t *testing.T) {
	for name, c := range map[string]struct {
		memory int64
		want   int
	}{
		"limited by count":             {1 << 30, maxAbandoned},
		"limited by the memory budget": {10 * abandonedSize, 10},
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
				t.Errorf("%d bytes are counted after the callee has left, want 0", memory.Used())
			}
		})
	}
}

func TestTimedOutInvocationsOfACalleeThatNeverAnswersAreLimited(t *testing.T) {
	for name, c := range map[string]struct {
		roles  map[string]any
		memory int64
		want   int
	}{
		"with call canceling":          {wamptest.Roles(), 1 << 30, 0},
		"limited by count":             {map[string]any{"callee": map[string]any{}}, 1 << 30, maxAbandoned},
		"limited by the memory budget": {map[string]any{"callee": map[string]any{}}, 10 * abandonedSize, 10},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := newPair(t, nil)
				conn := wamptest.NewConn(wamp.MessagePack)
				memory := budget.New(c.memory, nil)
				p.callee = joinDealer(t, New("realm1", p.realm, nil, Limits{Calls: memory}), conn, conn, c.roles)
				p.callee.Register(registerMessage)
				for request := wamp.ID(1); request <= maxAbandoned+100; request++ {
					p.call(request, map[string]any{"timeout": 1000})
					time.Sleep(time.Second)
					synctest.Wait()
					if got := types(p.caller.conn.Sent()); got != "ERROR" {
						t.Fatalf("the caller of call %d was sent %q, want ERROR", request, got)
					}
					conn.Sent()
				}
				_, kept := p.callee.OpenCalls()
				if kept != c.want || memory.Used() != int64(c.want)*abandonedSize {
					t.Errorf("%d invocations are kept and count %d bytes, want %d invocations", kept, memory.Used(), c.want)
				}
				p.callee.Leave()
				if memory.Used() != 0 {
					t.Errorf("%d bytes are counted after the callee has left, want 0", memory.Used())
				}
			})
		})
	}
}
