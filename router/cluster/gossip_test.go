package cluster

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/cluster/founding"
	"github.com/wamp-operator/wamp-operator/router/cluster/member"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/memnet"
)

// A change of a list that was lost on its way is found by the next probe, although the links stand
// and nothing else changes.
func TestProbeFindsLostChange(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		net := memnet.New(3)
		a, _ := startSpeaking(t, net, 1, member.Versions{})
		b, _ := startSpeaking(t, net, 2, member.Versions{})
		time.Sleep(founding.JoinWait)
		for range 20 {
			a.step(func(m *control.Machine) {
				p := m.Peer(b.self.ID)
				p.Linked = false // so that the change is not sent to it
				m.InsertOwn(registry.Record{Key: registry.RecordKey{Kind: registry.TestamentRecord, Realm: "realm1", URI: fmt.Sprint(m.Own.Version), Session: 1}}, nil)
				m.FlushOwn()
				p.Linked = true
			})
			start := time.Now()
			for {
				b.core.Lock()
				behind := b.m.Peer(a.self.ID).Version < a.listVersion()
				b.core.Unlock()
				if !behind {
					break
				}
				if time.Since(start) > time.Second {
					t.Fatal("a copy is behind for a second")
				}
				time.Sleep(time.Millisecond)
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
