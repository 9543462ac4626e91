package cluster

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/core"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/founding"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/memnet"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Registrations beyond the state machine's limit block the goroutines that submit them. All are granted, and both replicas have the
// same lists, also while the sessions close one by one.
func TestRegistrationsWaitForRoom(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		net := memnet.New(1)
		a, _ := startWithVersions(t, net, 1, member.Versions{})
		b, _ := startWithVersions(t, net, 2, member.Versions{})
		time.Sleep(founding.JoinWait)
		const sessions, each = 8, (core.MaxPending + core.MaxWaiting) / 4
		var granted, refused, most atomic.Int64
		var all sync.WaitGroup
		for s := range sessions {
			all.Add(each)
			go func() {
				for i := range each {
					a.Realm("realm1").Register(Registration{
						URI: fmt.Sprintf("com.example.s%d.p%d", s, i), Session: wamp.ID(s + 1), Callee: &echo{},
					}, func(_ wamp.ID, err error) {
						if err == nil {
							granted.Add(1)
						} else {
							refused.Add(1)
						}
						a.core.Lock()
						most.Store(max(most.Load(), int64(a.m.Pending())))
						a.core.Unlock()
						all.Done()
					})
				}
			}()
		}
		all.Wait()
		if granted.Load() != sessions*each || refused.Load() != 0 {
			t.Errorf("%d of %d registrations were granted, %d refused", granted.Load(), sessions*each, refused.Load())
		}
		if most.Load() > core.MaxPending {
			t.Errorf("the state machine had %d pending requests, want at most %d", most.Load(), core.MaxPending)
		}
		for s := range sessions {
			if s > 0 {
				a.CloseSession(wamp.ID(s + 1))
			}
			time.Sleep(time.Second)
			if left := int64((sessions - s) * each); a.ProcedureCount() != left || b.ProcedureCount() != left || a.ListHash() != b.ListHash() {
				t.Fatalf("%d procedures are left at one replica and %d at the other, want %d", a.ProcedureCount(), b.ProcedureCount(), left)
			}
		}
		for _, n := range []*Node{a, b} {
			if err := n.Close(); err != nil {
				t.Error(err)
			}
		}
		time.Sleep(time.Minute)
	})
}
