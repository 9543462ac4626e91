package longcalls

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestEndlessStreams(t *testing.T) {
	young := []Call{{ID: 2, Procedure: export, Stream: true}, {ID: 3, Procedure: export}, {ID: 4, Procedure: render, Stream: true}}
	for name, test := range map[string]struct {
		oldest Call
		want   []wamp.ID
	}{
		"the oldest stream is too young":  {Call{Age: time.Minute - 1, Stream: true, Streamed: true}, nil},
		"the oldest call is not a stream": {Call{Age: time.Hour}, nil},
		"no stream has ever finished":     {Call{Age: time.Minute, Stream: true, Streamed: true}, []wamp.ID{1, 2}},
		"other streams have finished":     {Call{Age: time.Minute, Stream: true, Streamed: true, History: Summary{FinishesStreams: true}}, []wamp.ID{1}},
		"without a progressive result":    {Call{Age: time.Minute, Stream: true}, []wamp.ID{1}},
	} {
		test.oldest.ID = 1
		test.oldest.Procedure = export
		endless := EndlessStreams(append([]Call{test.oldest}, young...), time.Minute)
		if got := slices.Sorted(maps.Keys(endless)); !slices.Equal(got, test.want) {
			t.Errorf("%s: the endless streams are %v, want %v", name, got, test.want)
		}
	}
}
