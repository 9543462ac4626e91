package dealer

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/namehash"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A session above its limit of calls in flight is delayed briefly. Its calls are refused only at hardLimitFactor times the limit.
func TestCallsInFlight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const limit = 10
		r := &realm{call: func(*calls.Call) calls.Waiter { return nil }}
		p := join(t, r)
		p.dealer.limits = Limits{CallsInFlight: limit}
		p.callEnds = make(chan struct{}, 1)
		began := time.Now()
		request := wamp.ID(0)
		call := func() {
			request++
			p.Call(&wamp.Message{Type: wamp.Call, Request: request, URI: uri})
		}
		for range limit {
			call()
		}
		if took := time.Since(began); took != 0 {
			t.Errorf("calls below the limit were delayed by %v, want 0", took)
		}
		first := (*p.calls.Get(1))
		go func() {
			time.Sleep(callEndWait / 2)
			first.Answer(&calls.Answer{})
		}()
		if call(); time.Since(began) != callEndWait/2 {
			t.Errorf("the call above the limit was delayed by %v, want %v, when another call ended", time.Since(began), callEndWait/2)
		}
		began = time.Now()
		for range limit * (hardLimitFactor - 1) {
			call()
		}
		if took := time.Since(began); took != callEndWait {
			t.Errorf("while no call ended, further calls were delayed by %v, want one wait of %v", took, callEndWait)
		}
		if sent := p.conn.Sent(); types(sent) != "RESULT" {
			t.Errorf("sent %s, want only RESULT", types(sent))
		}
		if call(); types(p.conn.Sent()) != "ERROR" {
			t.Error("the call above the hard limit was not refused")
		}
		if n := p.dealer.Counts().RefusedCalls; n != 1 {
			t.Errorf("RefusedCalls = %d, want 1", n)
		}
	})
}

func TestRegistrationsAreLimited(t *testing.T) {
	p := join(t, &realm{register: func(r cluster.Registration, f func(wamp.ID, error)) {
		f(namehash.RegistrationID("realm1", r.Match, r.URI), nil)
	}})
	p.dealer.limits = Limits{Registrations: 1}
	for i, uri := range []string{"com.example.a", "com.example.b", "com.example.a"} {
		p.Register(&wamp.Message{Type: wamp.Register, Request: wamp.ID(i + 1), URI: uri})
	}
	if got := types(p.conn.Sent()); got != "REGISTERED ERROR REGISTERED" {
		t.Errorf("sent %s, want REGISTERED ERROR REGISTERED", got)
	}
	if n := p.dealer.Counts().RefusedRegistrations; n != 1 {
		t.Errorf("RefusedRegistrations = %d, want 1", n)
	}
}
