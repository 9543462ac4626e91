package longcalls

import (
	"maps"
	"slices"
	"testing"
	"time"
)

const second = time.Second

var (
	export = Procedure{URI: "export"}
	render = Procedure{URI: "render"}
)

// took returns the summary of a procedure whose last two calls both took d.
func took(d time.Duration) Summary { return Summary{Shorter: d, Longer: d} }

// callsOf returns count open calls of p that have the same age and history.
func callsOf(p Procedure, count int, age time.Duration, history Summary) []Call {
	return slices.Repeat([]Call{{Procedure: p, Age: age, History: history}}, count)
}

func TestPlan(t *testing.T) {
	mixed := Summary{Shorter: time.Millisecond, Longer: 15 * second}
	exports := callsOf(export, continuousLoadCalls, 5*second, took(15*second))
	withTimeout := func(took, shortest time.Duration) []Call {
		return callsOf(export, continuousLoadCalls, 2*second, Summary{Shorter: took, Longer: took, Timeout: time.Minute, ShortestTimeout: shortest})
	}
	for name, test := range map[string]struct {
		calls        []Call
		situation    HandoverState
		before, want Pauses
		servesOn     bool
	}{
		"no calls":                             {},
		"a few calls leave a gap":              {calls: exports[1:], servesOn: true},
		"continuous load pauses the procedure": {calls: exports, want: Pauses{export: false}},
		"a call that began during the handover pauses the procedure": {calls: exports[:1], situation: HandoverState{Waited: 6 * second}, want: Pauses{export: false}},
		"the longest calls are paused first": {
			calls: slices.Concat(exports, callsOf(render, continuousLoadCalls, 2*second, took(7*second))), want: Pauses{export: false},
		},
		"calls half as long as the longest are paused too": {
			calls: slices.Concat(exports, callsOf(render, continuousLoadCalls, 2*second, took(15*second/2))), want: Pauses{export: false, render: false},
		},
		"shorter calls are paused when the longest have ended": {
			calls: callsOf(render, continuousLoadCalls, 2*second, took(7*second)), before: Pauses{export: false}, want: Pauses{export: false, render: false},
		},
		"a quick procedure keeps serving": {calls: callsOf(export, continuousLoadCalls, 5*second, mixed), situation: HandoverState{Waited: 39 * second}, servesOn: true},
		"a quick procedure is paused in the end": {
			calls: callsOf(export, continuousLoadCalls, 5*second, mixed), situation: HandoverState{Waited: 40 * second}, want: Pauses{export: false},
		},
		"an outlier ends the pause": {
			calls: []Call{{Procedure: export, Age: 6 * second, Overtaken: true, History: took(2 * second)}}, before: Pauses{export: false}, servesOn: true,
		},
		"a stream that may be endless ends the pause": {
			calls:     []Call{{Procedure: export, Age: 2 * second, Stream: true, History: took(2 * second)}},
			situation: HandoverState{Waited: 3 * second}, before: Pauses{export: false}, servesOn: true,
		},
		"a call that only allows progressive results, like earlier ones, is paused for": {
			calls:     []Call{{Procedure: export, Age: 2 * second, Stream: true, History: Summary{Shorter: second, Longer: second, AnswersStreamCalls: true}}},
			situation: HandoverState{Waited: 3 * second}, want: Pauses{export: false},
		},
		"a slow job ends the pause":     {calls: exports, situation: HandoverState{AwaitsJob: true}, before: Pauses{export: false}},
		"an overdue gap ends the pause": {calls: exports, situation: HandoverState{Gap: Gap{Overdue: true}}, before: Pauses{export: false}, servesOn: true},

		"an urgent handover pauses calls that would end too late": {
			calls: callsOf(export, 1, 2*second, took(10*second)), situation: HandoverState{Urgent: true}, want: Pauses{export: true},
		},
		"an urgent handover pauses calls even beside a slow job": {
			calls: exports, situation: HandoverState{Urgent: true, AwaitsJob: true}, want: Pauses{export: true},
		},
		"an urgent handover allows calls that end in time":    {calls: callsOf(export, 1, 2*second, took(9*second)), situation: HandoverState{Urgent: true}, servesOn: true},
		"an urgent handover does not pause a quick procedure": {calls: callsOf(export, 1, 2*second, mixed), situation: HandoverState{Urgent: true}, servesOn: true},

		"a failback pauses calls that can wait": {
			calls: withTimeout(15*second, 30*second), situation: HandoverState{Optional: true}, want: Pauses{export: false},
		},
		"a failback heeds the shortest timeout": {calls: withTimeout(15*second, 29*second), situation: HandoverState{Optional: true}, servesOn: true},
		"a failback allows a short pause despite a short timeout": {
			calls: withTimeout(MaxSafePause, 10*second), situation: HandoverState{Optional: true}, want: Pauses{export: false},
		},
	} {
		t.Run(name, func(t *testing.T) {
			test.situation.Limit = 20 * second
			paused := Pauses{}
			maps.Copy(paused, test.before)
			servesOn := paused.Plan(ByProcedure(test.calls, test.situation.Waited), test.situation)
			if !maps.Equal(paused, test.want) || servesOn != test.servesOn {
				t.Errorf("paused %v, serves on %t; want %v, %t", paused, servesOn, test.want, test.servesOn)
			}
		})
	}
}

func TestByProcedureLeavesOutCallsThatMayBeQuick(t *testing.T) {
	for name, test := range map[string]struct {
		call   Call
		waited time.Duration
		counts bool
	}{
		"call younger than MaxQuickDuration": {Call{Age: MaxQuickDuration - 1}, time.Minute, false},
		"call as old as MaxQuickDuration":    {Call{Age: MaxQuickDuration}, time.Minute, true},
		"call from before the handover":      {Call{Age: LongCallAge}, LongCallAge, true},
		"new call of a slow procedure":       {Call{History: took(MaxQuickDuration)}, time.Minute, true},
	} {
		if counts := len(ByProcedure([]Call{test.call}, test.waited)) > 0; counts != test.counts {
			t.Errorf("%s: ByProcedure includes the call: %t, want %t", name, counts, test.counts)
		}
	}
}
