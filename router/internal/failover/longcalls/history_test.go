package longcalls

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
)

func TestHistoryHasTheLastTwoCalls(t *testing.T) {
	var h History
	for _, step := range []struct {
		name string
		note func()
		want Summary
	}{
		{"a young call is canceled", func() { h.NoteInterrupted(MaxQuickDuration-1, false) }, Summary{}},
		{"the first answer", func() { h.NoteAnswered(1, 5*second, false, false) }, took(5 * second)},
		{"a timeout", func() { h.NoteInterrupted(9*second, false) }, Summary{Shorter: 5 * second, Longer: 9 * second}},
		{"a second, shorter timeout", func() { h.NoteInterrupted(second, false) }, Summary{Shorter: second, Longer: 9 * second, Unanswered: true}},
		{"a stream is canceled", func() { h.NoteInterrupted(second, true) }, took(second)},
		{
			"a call that allows a stream gets a plain answer", func() { h.NoteAnswered(2, second, true, false) },
			Summary{Shorter: second, Longer: second, AnswersStreamCalls: true},
		},
		{
			"a stream finishes", func() { h.NoteAnswered(3, second, true, true) },
			Summary{Shorter: second, Longer: second, FinishesStreams: true, AnswersStreamCalls: true},
		},
	} {
		step.note()
		if got := h.Summary(); got != step.want {
			t.Errorf("%s: got %+v, want %+v", step.name, got, step.want)
		}
	}
}

func TestShortestTimeout(t *testing.T) {
	// All times are in seconds.
	type call struct {
		at, timeout    int
		duringHandover bool
	}
	for name, test := range map[string]struct {
		calls []call
		want  int
	}{
		"no call has a timeout":                                         {[]call{{1, 0, false}}, 0},
		"a longer timeout follows":                                      {[]call{{1, 10, false}, {2, 60, false}}, 10},
		"a call without a timeout follows":                              {[]call{{1, 10, false}, {2, 0, false}}, 10},
		"a short timeout is remembered for a minute":                    {[]call{{1, 60, false}, {15, 10, false}, {75, 60, false}}, 10},
		"the second shortest timeout remains when the shortest expires": {[]call{{1, 5, false}, {50, 10, false}, {76, 60, false}}, 10},
		"a short timeout is forgotten after a day":                      {[]call{{1, 10, false}, {86400, 60, false}}, 60},
		"the last call in a handover":                                   {[]call{{1, 30, false}, {2, 15, true}}, 15},
		"a call that a handover held":                                   {[]call{{1, 30, false}, {2, 15, true}, {3, 30, true}}, 30},
		"a short timeout is renewed in a long handover":                 {[]call{{1, 10, false}, {50, 10, true}, {100, 60, true}}, 10},
		"a short timeout is forgotten in a long handover":               {[]call{{1, 10, false}, {50, 60, true}, {100, 60, true}}, 60},
	} {
		var h History
		for _, c := range test.calls {
			h.NoteBegun(backlog.Moment(time.Duration(c.at)*second), uint32(1000*c.timeout), c.duringHandover)
		}
		if got := h.Summary().ShortestTimeout; got != time.Duration(test.want)*second {
			t.Errorf("%s: got %v, want %d s", name, got, test.want)
		}
	}
}
