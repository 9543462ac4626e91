package client

import (
	"context"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
)

// A drained instance that reconnects is elected only to save, and may get no notice to load.
func TestEventsOfALostSessionPrecedeTheSave(t *testing.T) {
	periods := newTimeline(&stopLosses{})
	k := newKeeper(nil, nil, periods, nil)
	k.tenure = startTenure(t.Context(), func(_ context.Context, tenure *Tenure) error { return tenure.Serve() }, 1)
	<-k.tenure.loaded
	periods.change(roleActive)
	event := periods.addEvent()
	defer periods.finishEvent(event)
	k.endSession()

	k.handleNotice(nil, wampext.StateNotice{Step: wampext.StateFinish, Term: 2, Since: 1})
	if !event.begun.Load() || !periods.active.Load() || !periods.delayed.Load() {
		t.Error("the save does not wait for the event that the active instance has received")
	}
}

func TestLateEventsAreLostOnlyIfActiveIsReadMeanwhile(t *testing.T) {
	stopped, stop := context.WithCancel(t.Context())
	stop()
	for _, handlerReads := range []bool{false, true} {
		periods := newTimeline(&stopLosses{running: stopped})
		periods.noteRead()
		periods.change(roleActive)
		event := periods.addEvent()
		periods.change(roleStandby)
		periods.giveUp()
		periods.beginEvent(event)
		if handlerReads {
			periods.noteRead()
		}
		periods.finishEvent(event)
		periods.noteRead()
		if err := periods.losses.err(); (err != nil) != handlerReads {
			t.Errorf("handler reads Active = %t: the stop's error is %v", handlerReads, err)
		}
	}
}

func TestTermOfARestartedJobHasNotEnded(t *testing.T) {
	var token leaseToken
	token.hold(5)()
	defer token.hold(5)()
	arguments := Kwargs{}
	token.addTo(arguments)
	if got := arguments["ended"]; got != uint64(4) {
		t.Errorf("ended = %v, want 4", got)
	}
}
