package view

import (
	"fmt"
	"testing"
)

func TestLossesOfTestamentsHideNoOtherLoss(t *testing.T) {
	var losses []RetainedLoss
	for i := range 1000 {
		losses = append(losses, RetainedLoss{Realm: fmt.Sprint("fleet", i), Testaments: true, Events: 9})
	}
	merged := MergeProblems(map[string]*Problems{
		"a": {RetainedLosses: append(losses, RetainedLoss{Realm: "shop", Events: 2})},
		"b": {RetainedLosses: []RetainedLoss{{Realm: "shop", Events: 3, Topic: "stock", Cause: "it is full"}}},
	})
	notices := RetainedNotices(merged.RetainedLosses)
	const want = `Routers have dropped 3 retained events, the last one on "stock" because it is full.`
	if len(notices) != maxRetainedLosses || notices[0].Text != want || notices[1].Reason != RetainedTestamentsDropped {
		t.Errorf("notices = %+v, want %d, starting with %q and the dropped testaments", notices, maxRetainedLosses, want)
	}
}
