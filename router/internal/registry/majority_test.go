package registry

import (
	"fmt"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/rules/majority"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
)

// A holder is backed only by a majority of the counted replicas. The proof of guarantee P8 relies on this count, which
// is outside of package tenure because each call computes it without a lock.
func TestBackedNeedsAMajorityOfTheCountedReplicas(t *testing.T) {
	now := time.Now()
	recent := MonotonicNanos(now.Add(-LeaseDuration)) + 1
	type voter func(*Member)
	var (
		confirms  voter = func(m *Member) { m.LastConfirmed.Store(recent) }
		checked   voter = func(m *Member) { m.LastLinkCheck.Store(recent) }
		uncounted voter = func(m *Member) {
			confirms(m)
			m.MinSize.Store(10)
		}
		larger voter = func(m *Member) {
			confirms(m)
			m.Size.Store(4)
		}
		unread voter = func(m *Member) {
			confirms(m)
			m.Size.Store(majority.UnknownSize)
		}
		relinked voter = func(m *Member) {
			confirms(m)
			m.LinkCount.Add(1)
		}
		silent voter = func(m *Member) {
			m.LastConfirmed.Store(recent - 1)
			m.LastLinkCheck.Store(recent - 1)
		}
	)
	for _, test := range []struct {
		name   string
		quorum int64
		voters []voter
		want   bool
	}{
		{name: "the only replica", quorum: 1, want: true},
		{name: "one of two replicas", quorum: 2},
		{name: "two of three replicas, confirmed by a heartbeat", quorum: 3, voters: []voter{confirms}, want: true},
		{name: "two of three replicas, confirmed by a link check", quorum: 3, voters: []voter{checked}, want: true},
		{name: "a voter whose answers are too old", quorum: 3, voters: []voter{silent}},
		{name: "a vote from an earlier link", quorum: 3, voters: []voter{relinked}},
		{name: "two of four replicas", quorum: 4, voters: []voter{confirms}},
		{name: "one of three replicas, and two voters beyond the size", quorum: 3, voters: []voter{uncounted, uncounted}},
		{name: "one voter whose cluster size has grown to four", quorum: 3, voters: []voter{larger}},
		{name: "two voters whose cluster size has grown to four", quorum: 3, voters: []voter{larger, larger}, want: true},
		{name: "two of three replicas, and a voter whose cluster size has grown", quorum: 3, voters: []voter{confirms, larger}, want: true},
		{name: "a voter without documents", quorum: 3, voters: []voter{unread}},
	} {
		t.Run(test.name, func(t *testing.T) {
			table := New()
			table.Quorum.Store(test.quorum)
			var votes []Vote
			for i, prepare := range test.voters {
				replica := fmt.Sprint("r", i+1)
				m := NewMember(member.ID(replica+".1"), replica)
				prepare(m)
				votes = append(votes, Vote{Member: m})
			}
			if got := table.Backed(votes, now); got != test.want {
				t.Errorf("Backed returned %v, want %v", got, test.want)
			}
		})
	}
}
