package cluster

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/cluster/founding"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/wire"
	"github.com/wamp-operator/wamp-operator/router/cluster/member"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/memnet"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestFailoverIsOffBesideThePreviousRelease(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		net, key := memnet.New(1), registry.ProcedureKey{Realm: "realm1", URI: "p"}
		n, _ := startSpeaking(t, net, 1, member.Versions{Least: 4, Most: wire.Protocol})
		n.SetDeclared(map[registry.ProcedureKey]registry.Declaration{key: {Invoke: First, Failover: &registry.Failover{FinishWithin: time.Second}}})
		time.Sleep(founding.JoinWait)
		for session := range wamp.ID(2) {
			n.Realm(key.Realm).Register(Registration{URI: key.URI, Invoke: First, Session: session + 1, Callee: &echo{}}, func(wamp.ID, error) {})
		}
		check := func(when string, works bool) {
			time.Sleep(founding.JoinWait)
			info, _ := n.Procedure(key)
			outcome := make(chan control.Switched, 1)
			n.Realm(key.Realm).Switchover(control.Switchover{Registration: info.Registration}, func(s control.Switched) { outcome <- s })
			if s := <-outcome; (s.Error == nil) != works || (info.Term != 0) != works || info.Active != info.Callees[0].Stamp {
				t.Errorf("%s: %+v, switchover: %v", when, info, s.Error)
			}
		}
		check("alone", true)
		old, _ := startSpeaking(t, net, 2, member.Versions{Least: 3, Most: 4})
		check("beside an old replica", false)
		if err := old.Close(); err != nil {
			t.Error(err)
		}
		check("after it has left", true)
		if err := n.Close(); err != nil {
			t.Error(err)
		}
		time.Sleep(time.Minute)
	})
}
