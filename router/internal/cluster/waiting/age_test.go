package waiting

import (
	"testing"
	"time"
)

// A call that inherits an age is ranked just behind the calls that are at least as old. The test records a new waiting call every 5
// ms for an hour.
func TestInheritedAgeRanksBehindAllOlderCalls(t *testing.T) {
	t.Parallel()
	const every = 5 * time.Millisecond
	const last = uint64(time.Hour / every)
	at := func(position uint64) time.Time { return time.Unix(1, 0).Add(time.Duration(position) * every) }
	var line positionHistory
	for position := range last {
		line.record(position, at(position))
	}
	if len(line.samples) > maxSamples {
		t.Errorf("the timeline has %d samples, want at most %d", len(line.samples), maxSamples)
	}
	for younger := uint64(1); younger < last; younger += 1 + younger/10 {
		peer := last - younger
		if rank := line.rank(last, at(peer), at(last)); rank <= peer || rank > peer+2+younger*3/100 {
			t.Errorf("a call as old as the call at position %d of %d has the rank %d, want slightly above that position", peer, last, rank)
		}
	}
}
