package linkhealth

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestSeriesEndAndRoutersAreForgotten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var tracker Tracker
		tracker.RecordLinkUp("a", "a.1")
		for _, pause := range []time.Duration{0, MaxFailureGap + time.Second, MaxFailureGap} {
			time.Sleep(pause)
			tracker.RecordLinkDown("a", "a.1", Reset)
			tracker.RecordLinkUp("a", "a.1")
		}
		tracker.RecordLinkDown("a", "a.1", Silence)
		if got := tracker.Peers()[0]; got.Total != 3 || got.Latest.Count != 2 || got.Latest.Reason != Reset {
			t.Errorf("peer = %+v, want 3 failures in total, and a latest series of 2 with the reason Reset", got)
		}
		time.Sleep(peerRetention + time.Second)
		if got := tracker.Peers(); len(got) > 0 {
			t.Errorf("peers after the retention period = %+v, want none", got)
		}
	})
}

// The end of a link to an earlier process of a peer is not counted as a loss. With a long linkTimeout, that link can outlast the start
// of the successor.
func TestEndOfAnEarlierProcessIsIgnored(t *testing.T) {
	var tracker Tracker
	tracker.RecordLinkUp("a", "a.1")
	tracker.RecordLinkUp("a", "a.2")
	tracker.RecordLinkDown("a", "a.1", DeadConnection)
	if got := tracker.Peers()[0]; got.Total != 0 {
		t.Errorf("peer = %+v, want Total = 0", got)
	}
}

func TestOnlyUnannouncedRestartsAreLosses(t *testing.T) {
	var tracker Tracker
	for _, member := range []string{"stops", "crashes", "loses its link", "loses its link"} {
		tracker.RecordLinkUp("a", member)
		tracker.RecordShutdown("a", "stops")
		tracker.RecordLinkDown("a", member, Reset)
	}
	if got := tracker.Peers()[0]; got.RouterLosses.Count != 1 || got.Total != 1 {
		t.Errorf("peer = %+v, want exactly one loss, counted as a router loss", got)
	}
}

func TestLinkIsSlowWhileLateAnswersRecur(t *testing.T) {
	for lateEvery, want := range map[int]bool{1: true, 5: true, 7: false} {
		synctest.Test(t, func(t *testing.T) {
			var tracker Tracker
			tracker.RecordLinkUp("a", "a.1")
			for second := range 30 {
				roundTrip := SlowRoundTrip
				if second < 20 && second%lateEvery == 0 {
					roundTrip++
				}
				tracker.RecordRoundTrip("a", roundTrip)
				slow := !tracker.Peers()[0].SlowSince.IsZero()
				if second == 15 && slow != want || (second < 10 || second > 25) && slow {
					t.Errorf("one in %d answers is late: after %d s, slow = %t, want %t", lateEvery, second, slow, !slow)
				}
				time.Sleep(time.Second)
			}
		})
	}
}
