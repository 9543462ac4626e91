package cluster

import (
	"fmt"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/gossip/founding"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/memnet"
)

// doubtingHost counts the calls of RevocationsInDoubt.
type doubtingHost struct {
	silentHost
	doubts atomic.Int32
}

func (h *doubtingHost) RevocationsInDoubt() { h.doubts.Add(1) }

// A router of an older release neither catches up on revocations nor passes them on.
func TestRevocationsBesideAnAbsentRouter(t *testing.T) {
	t.Parallel()
	for _, version := range []int{member.OldestProtocol, member.CurrentProtocol} {
		t.Run(fmt.Sprint("protocol ", version), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				isOlder := version < member.RevocationsProtocol
				net := memnet.New(1)
				host := &doubtingHost{}
				n, err := Start(Config{
					Cluster: "bubble", Replica: "r1", Logger: slog.New(slog.DiscardHandler), Host: host, Fabric: net.Host("10.0.0.1"),
					Network: &Network{
						Gossip: fmt.Sprintf("0.0.0.0:%d", memnet.GossipPort), Links: fmt.Sprintf("0.0.0.0:%d", memnet.LinksPort),
						Advertise: "10.0.0.1", Join: []string{memnet.RoutersName},
					},
				})
				if err != nil {
					t.Fatal(err)
				}
				other, _ := startWithVersions(t, net, 2, member.Versions{Least: member.OldestProtocol, Most: version})
				realm := n.Realm("realm1")
				expect := func(when string, absent, fails, doubts bool) {
					t.Helper()
					err := realm.ConfirmRevocation()
					if realm.AbsentSince().IsZero() == absent || (err != nil) != fails || (host.doubts.Load() > 0) != doubts {
						t.Errorf("%s: absent since %v, error %v, %d doubts; want %t, %t, %t", when, realm.AbsentSince(), err, host.doubts.Load(), absent, fails, doubts)
					}
				}
				time.Sleep(3 * founding.JoinWait)
				expect("at first", false, false, false)
				net.Split([]string{"10.0.0.1"}, []string{"10.0.0.2"})
				expect("as the split begins", true, isOlder, false)
				time.Sleep(time.Minute)
				expect("in the split", true, isOlder, false)
				net.Heal()
				time.Sleep(time.Minute)
				expect("after the split", false, false, isOlder)

				for _, node := range []*Node{n, other} {
					if err := node.Close(); err != nil {
						t.Error(err)
					}
				}
				time.Sleep(2 * time.Minute)
			})
		})
	}
}
