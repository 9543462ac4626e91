package cluster

import (
	"slices"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
)

// The message for an oversized snapshot names the cause, its size and the remedy. Moving realms to another WampCluster helps
// against many objects, but not against a single object that exceeds a ConfigMap.
func TestTooLargeSaysWhatToDo(t *testing.T) {
	full := make([]byte, snapshot.MaxBytes)
	for name, c := range map[string]struct {
		compiled snapshot.Snapshot
		mentions []string
	}{
		"too many objects": {
			snapshot.Snapshot{Realms: 2, Procedures: 90000, Content: make([]byte, 17<<20), Parts: slices.Repeat([][]byte{full}, v1alpha1.MaxSnapshotParts+1)},
			[]string{"2 realms and 90000 procedures", "17825792 bytes", "16 parts of 1032192 bytes", "to another WampCluster"},
		},
		"one oversized object":  {snapshot.Snapshot{Realms: 1, Parts: [][]byte{full, append(slices.Clone(full), 0)}}, []string{"One of its WampRealms has 1032193 bytes", "shorten"}},
		"oversized credentials": {snapshot.Snapshot{Parts: [][]byte{nil}, Credentials: make([]byte, 2<<20)}, []string{"2097152 bytes", "credentials", "to another WampCluster"}},
	} {
		if !c.compiled.TooLarge() {
			t.Errorf("%s: TooLarge = false, want true", name)
		}
		says := tooLargeMessage(&c.compiled)
		for _, m := range append(c.mentions, "the routers serve the previous snapshot.") {
			if !strings.Contains(says, m) {
				t.Errorf("%s: the message is %q, want %q in it", name, says, m)
			}
		}
	}
}
