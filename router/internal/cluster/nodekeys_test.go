package cluster

import (
	"errors"
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/link"
)

// SetKeys rejects keys that would cut the replica off from its peers, or that would turn encryption on or off. The old keys stay in
// use.
func TestKeysThatCannotBeTaken(t *testing.T) {
	t.Parallel()
	used, other, third := []byte("0123456789abcdef"), []byte("fedcba9876543210fedcba9876543210"), []byte("a third key here")
	clear := startNodes(t, 1)[0]
	if err := clear.SetKeys([][]byte{other}); !errors.Is(err, errNotEncrypted) {
		t.Errorf("SetKeys with a key on an unencrypted replica = %v, want errNotEncrypted", err)
	}
	if err := clear.SetKeys(nil); err != nil || clear.Keys() != nil {
		t.Errorf("SetKeys(nil) on an unencrypted replica = %v, want nil and no keys", err)
	}
	nodes := startNodes(t, 2, used)
	for name, c := range map[string]struct {
		keys [][]byte
		want error
	}{
		"no key":                             {nil, errNoKey},
		"one key that is not the key in use": {[][]byte{other}, link.ErrKeyInUse},
		"two keys without the key in use":    {[][]byte{other, third}, link.ErrKeyInUse},
	} {
		if err := nodes[0].SetKeys(c.keys); !errors.Is(err, c.want) {
			t.Errorf("%s: SetKeys = %v, want %v", name, err, c.want)
		}
	}
	if err := nodes[0].SetKeys([][]byte{used, []byte("short")}); err == nil {
		t.Error("SetKeys accepted a key of five bytes, want an error")
	}
	if keys := nodes[0].Keys(); len(keys) != 1 || !slices.Equal(keys[0], used) {
		t.Errorf("Keys = %q, want only the original key", keys)
	}
	// A replica without peers accepts any key, because it may have been started with outdated keys and has no link to lose.
	alone := startNodes(t, 1, used)[0]
	if err := alone.SetKeys([][]byte{other}); err != nil || !slices.Equal(alone.Keys()[0], other) {
		t.Errorf("SetKeys on a replica without peers = %v, want nil and the new key in use", err)
	}
}
