package simulation

import (
	"context"
	"runtime/debug"
	"sync"
	"testing"

	"go.uber.org/goleak"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/idle"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestMain(m *testing.M) {
	testrun.Parallel(4)
	debug.SetGCPercent(400) // simulations allocate many short-lived objects on a small heap
	goleak.VerifyTestMain(m)
}

// plainCallee is embedded by callees that support neither progressive calls nor canceling.
type plainCallee struct{ idle.Callee }

func (plainCallee) Continue(*calls.Delivery) error { return nil }

func (plainCallee) Interrupt(*calls.Interruption) bool { return false }

func (plainCallee) Release(wamp.ID, uint64) func() { return nil }

// plainCaller is embedded by callers that never stop waiting for their answer.
type plainCaller struct{ freeCaller }

func (plainCaller) Open() bool { return true }

func (plainCaller) Sent(uint64) {}

// freeCaller is embedded by callers that may call everything, and whose calls take no memory.
type freeCaller struct{ calls.CallerDefaults }

func (freeCaller) Memory() *budget.Budget { return nil }

// echo is a callee that answers every call with its own name.
type echo struct {
	plainCallee
	name string
	mu   sync.Mutex
	fail error
}

func (e *echo) Deliver(d *calls.Delivery) error {
	e.mu.Lock()
	err := e.fail
	e.mu.Unlock()
	if err != nil {
		return err
	}
	payload, _ := wamp.NewPayload(wamp.MessagePack, []any{e.name}, nil)
	caller := d.Caller
	go caller.Answer(&calls.Answer{Payload: payload})
	return nil
}

func (e *echo) WaitRoom(context.Context) error { return nil }

// holdCaller is a caller that can stop waiting. It records the number that the node assigns to its call.
type holdCaller struct {
	plainCaller
	answered chan *calls.Answer // receives a copy of each answer
	number   uint64
	closed   bool
}

func (c *holdCaller) Answer(a *calls.Answer) {
	own := *a
	own.Payload = a.Payload.Clone()
	c.answered <- &own
}

func (c *holdCaller) Open() bool { return !c.closed }

func (c *holdCaller) Sent(n uint64) { c.number = n }
