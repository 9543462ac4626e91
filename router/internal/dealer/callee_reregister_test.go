package dealer

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// remover counts the requests to remove callees.
type remover struct {
	procedures
	told map[wamp.ID]int
}

func (r *remover) RemoveCallee(_, callee wamp.ID, _ string) { r.told[callee]++ }

// A takeover by force_reregister repeats its removal request, in case that was lost, and gives up after a timeout. A takeover that the
// declared policy forbids, or that has nothing to replace, removes no callee.
func TestTakeOver(t *testing.T) {
	exists := &registry.Error{URI: wamp.ErrProcedureAlreadyExists}
	other := &registry.Error{URI: wamp.ErrInvocationPolicyMismatch}
	single, shared := registry.Single, registry.RoundRobin
	for name, c := range map[string]struct {
		refusal  error
		declared *registry.Policy
		callees  []wamp.ID
		leaveAt  time.Duration // when the existing callees leave; 0 means never
		own      bool          // whether the registering session is listed as the last callee
		want     string
		took     time.Duration
		told     int
	}{
		"fails if the existing callee stays":                     {refusal: exists, callees: []wamp.ID{1}, want: "ERROR", took: forceRegisterTimeout, told: 30},
		"succeeds when the existing callee leaves":               {refusal: exists, callees: []wamp.ID{1}, leaveAt: 250 * time.Millisecond, want: "REGISTERED", took: 260 * time.Millisecond, told: 3},
		"replaces a callee with another policy":                  {refusal: other, callees: []wamp.ID{1}, leaveAt: 50 * time.Millisecond, want: "REGISTERED", took: 60 * time.Millisecond, told: 1},
		"fails if the policy differs from the declared policy":   {refusal: other, declared: &shared, callees: []wamp.ID{1}, want: "ERROR"},
		"replaces a callee if the policy is the declared policy": {refusal: other, declared: &single, callees: []wamp.ID{1}, leaveAt: 50 * time.Millisecond, want: "REGISTERED", took: 60 * time.Millisecond, told: 1},
		"succeeds if the session is already the callee":          {refusal: exists, own: true, want: "REGISTERED"},
		"fails if the session is registered with another policy": {refusal: other, own: true, want: "ERROR"},
		"fails on an unrelated refusal":                          {refusal: &registry.Error{URI: wamp.ErrUnavailable}, callees: []wamp.ID{1}, want: "ERROR"},
		"stays registered beside callees that do not leave":      {callees: []wamp.ID{1}, own: true, want: "REGISTERED", took: forceRegisterTimeout, told: 30},
		"removes no callee after being replaced itself":          {callees: []wamp.ID{1}, want: "REGISTERED"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var p *joined
				var began time.Time
				there := func() bool { return c.leaveAt == 0 || time.Since(began) < c.leaveAt }
				p = join(t, &realm{declared: c.declared,
					callees: func() (ids []wamp.ID) {
						if there() {
							ids = append(ids, c.callees...)
						}
						if c.own {
							ids = append(ids, p.session.ID)
						}
						return ids
					},
					register: func(_ cluster.Registration, done func(wamp.ID, error)) {
						if there() && c.refusal != nil {
							done(0, c.refusal)
							return
						}
						done(id, nil)
					},
				})
				others := &remover{told: map[wamp.ID]int{}}
				p.dealer.meta = others
				began = time.Now()
				p.Register(&wamp.Message{Type: wamp.Register, Request: 1, URI: uri,
					Dict: wamp.MustDict(wamp.MessagePack, map[string]any{"force_reregister": true})})
				took := time.Since(began)
				if sent := types(p.conn.Sent()); sent != c.want || took.Round(10*time.Millisecond) != c.took {
					t.Errorf("%s after %v, want %s after %v", sent, took, c.want, c.took)
				}
				told := others.told[1]
				if c.took == forceRegisterTimeout {
					told = min(told, c.told) // one more request may be sent just as the timeout expires
				}
				if told != c.told || len(others.told) > 1 {
					t.Errorf("removal requests by callee = %v, want %d for callee 1 only", others.told, c.told)
				}
			})
		})
	}
}
