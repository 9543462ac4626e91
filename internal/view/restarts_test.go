package view

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view/linkhealth"
)

func TestRouterThatKeepsCrashingHasOneNotice(t *testing.T) {
	now := time.Now()
	lost := func(times uint64) linkhealth.FailureSeries {
		return linkhealth.FailureSeries{Count: times, First: now, Last: now}
	}
	links := MergeLinks([]UnhealthyLink{
		{Routers: LinkEnds("r0", "r1"), Losses: [2]linkhealth.FailureSeries{0: lost(1)}},
		{Routers: LinkEnds("r0", "r1"), Losses: [2]linkhealth.FailureSeries{1: lost(3)}},
		{Routers: LinkEnds("r1", "r2"), Losses: [2]linkhealth.FailureSeries{0: lost(2)}},
	})
	if got := LinkNotices(links, now); len(got) != 1 || got[0].Summary != "r1 was lost and restarted 3 times" {
		t.Errorf("LinkNotices = %+v, want one notice that r1 was lost and restarted 3 times", got)
	}
	if got := LinkNotices(links, now.Add(linkhealth.MaxFailureGap+time.Second)); len(got) > 0 {
		t.Errorf("LinkNotices after MaxFailureGap = %+v, want none", got)
	}
}
