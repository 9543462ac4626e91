package cluster

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/founding"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/memnet"
)

// An absent router catches up on revocations when it returns, so its absence fails none.
func TestRevocationsBesideAnAbsentRouter(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		net := memnet.New(1)
		n, _ := startWithVersions(t, net, 1, member.Versions{})
		other, _ := startWithVersions(t, net, 2, member.Versions{})
		realm := n.Realm("realm1")
		expect := func(when string, absent bool) {
			t.Helper()
			err := realm.ConfirmRevocation()
			if realm.AbsentSince().IsZero() == absent || err != nil {
				t.Errorf("%s: absent since %v, error %v; want absent = %t, and no error", when, realm.AbsentSince(), err, absent)
			}
		}
		time.Sleep(3 * founding.JoinWait)
		expect("at first", false)
		net.Split([]string{"10.0.0.1"}, []string{"10.0.0.2"})
		expect("as the split begins", true)
		time.Sleep(time.Minute)
		expect("in the split", true)
		net.Heal()
		time.Sleep(time.Minute)
		expect("after the split", false)

		must.Succeed(t, n.Close())
		must.Succeed(t, other.Close())
		time.Sleep(2 * time.Minute)
	})
}
