package link

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/memberlist"
)

// ErrKeyInUse is returned if the new keys omit the key in use, which would cut this replica off from the others.
var ErrKeyInUse = errors.New("the key that this router uses is not among the new ones, and it would lose the other routers: write the new key below the old one first, then above it, and take the old one away last, each when all routers have followed")

// Keyring contains the keys that protect gossip and links. The first key encrypts, and all of them
// decrypt. They can be replaced while they are in use.
type Keyring struct {
	cluster    string
	Gossip     *memberlist.Keyring
	mu         sync.Mutex // held during a replacement
	identities atomic.Pointer[[]*identity]
}

// NewKeyring returns a Keyring with keys. It returns nil if there are no keys; gossip and links are then not encrypted.
func NewKeyring(keys [][]byte, cluster string) (*Keyring, error) {
	if len(keys) == 0 {
		return nil, nil
	}
	k := &Keyring{cluster: cluster}
	ids, err := k.newIdentities(keys)
	if err != nil {
		return nil, err
	}
	if k.Gossip, err = memberlist.NewKeyring(keys, keys[0]); err != nil {
		return nil, err
	}
	k.identities.Store(&ids)
	return k, nil
}

func (k *Keyring) newIdentities(keys [][]byte) ([]*identity, error) {
	ids := make([]*identity, len(keys))
	for i, key := range keys {
		if err := memberlist.ValidateKey(key); err != nil {
			return nil, fmt.Errorf("key %d of %d: %w", i+1, len(keys), err)
		}
		var err error
		if ids[i], err = newIdentity(key, k.cluster); err != nil {
			return nil, fmt.Errorf("deriving the identity of links from the cluster's key: %w", err)
		}
	}
	return ids, nil
}

// Keys returns the keys, the one in use first.
func (k *Keyring) Keys() (keys [][]byte) {
	if k != nil {
		for _, id := range *k.identities.Load() {
			keys = append(keys, id.key)
		}
	}
	return keys
}

// Replace replaces the keys. If there are other replicas, the key in use must be among the new
// ones, so that their messages can still be read.
func (k *Keyring) Replace(keys [][]byte, othersPresent bool) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if othersPresent && !hasKey(keys, k.Keys()[0]) {
		return ErrKeyInUse
	}
	ids, err := k.newIdentities(keys)
	if err != nil {
		return err
	}
	if err := k.replaceGossip(keys); err != nil {
		return err
	}
	k.identities.Store(&ids)
	return nil
}

// replaceGossip updates memberlist's keyring. Its RemoveKey shifts the later keys within a slice that concurrent readers
// use. So only the last key is ever removed, and keys that should stay are added again.
func (k *Keyring) replaceGossip(keys [][]byte) error {
	add := func() error {
		for _, key := range keys {
			if err := k.Gossip.AddKey(key); err != nil {
				return err
			}
		}
		return nil
	}
	if err := add(); err != nil {
		return err
	}
	if err := k.Gossip.UseKey(keys[0]); err != nil {
		return err
	}
	unwanted := func(key []byte) bool { return !hasKey(keys, key) }
	for ring := k.Gossip.GetKeys(); slices.ContainsFunc(ring, unwanted); ring = k.Gossip.GetKeys() {
		if err := k.Gossip.RemoveKey(ring[len(ring)-1]); err != nil {
			return err
		}
	}
	return add()
}

func hasKey(keys [][]byte, key []byte) bool {
	return slices.ContainsFunc(keys, func(other []byte) bool { return bytes.Equal(other, key) })
}
