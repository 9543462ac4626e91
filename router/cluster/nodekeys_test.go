package cluster

import (
	"errors"
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/cluster/link"
)

// SetKeys rejects keys that would cut the replica off from its peers, or that would turn encryption on or off. The old keys stay in
// use.
func TestKeysThatCannotBeTaken(t *testing.T) {
	t.Parallel()
	used, other, third := []byte("0123456789abcdef"), []byte("fedcba9876543210fedcba9876543210"), []byte("a third key here")
	clear := startNodes(t, 1)[0]
	if err := clear.SetKeys([][]byte{other}); !errors.Is(err, errNotEncrypted) {
		t.Errorf("a replica in the clear takes a key: %v", err)
	}
	if err := clear.SetKeys(nil); err != nil || clear.Keys() != nil {
		t.Errorf("a replica in the clear stays so: %v", err)
	}
	nodes := startNodes(t, 2, used)
	for name, c := range map[string]struct {
		keys [][]byte
		want error
	}{
		"no key":                     {nil, errNoKey},
		"another key":                {[][]byte{other}, link.ErrKeyInUse},
		"the one in use is not here": {[][]byte{other, third}, link.ErrKeyInUse},
	} {
		if err := nodes[0].SetKeys(c.keys); !errors.Is(err, c.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if err := nodes[0].SetKeys([][]byte{used, []byte("short")}); err == nil {
		t.Error("a key of five bytes is taken")
	}
	if keys := nodes[0].Keys(); len(keys) != 1 || !slices.Equal(keys[0], used) {
		t.Errorf("the keys are %q", keys)
	}
	// A replica without peers accepts any key, because it may have been started with outdated keys and has no link to lose.
	alone := startNodes(t, 1, used)[0]
	if err := alone.SetKeys([][]byte{other}); err != nil || !slices.Equal(alone.Keys()[0], other) {
		t.Errorf("a replica that is alone: %v", err)
	}
}
