package wire

import (
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// What a call passes over comes back with it, with the reason.
func TestSkipsTravel(t *testing.T) {
	t.Parallel()
	sent := registry.Skip{Gone: []uint64{1}, Busy: []uint64{2, 3}, Limited: []uint64{4}, Tried: []uint64{1<<62 - 1}}
	var got registry.Skip
	UnpackSkips(&got, PackSkips(&sent))
	if !slices.Equal(got.Gone, sent.Gone) || !slices.Equal(got.Busy, sent.Busy) ||
		!slices.Equal(got.Limited, sent.Limited) || !slices.Equal(got.Tried, sent.Tried) {
		t.Errorf("%+v came as %+v", sent, got)
	}
}
