package cluster

import (
	"errors"
)

var (
	errNotEncrypted = errors.New("gossip and links have not been encrypted since this router started: restart it to use keys")
	errNoKey        = errors.New("gossip and links stay encrypted until this router restarts: keep at least one key")
)

// SetKeys replaces the keys of gossip and links without a restart. The first key encrypts from now
// on, and all of them decrypt. Existing links are not affected. To replace a key under load,
// configure the old and the new key on every replica, then the new and the old one, then only the
// new one. Each step must be complete on all replicas before the next one.
//
// SetKeys changes nothing and returns an error if it would turn encryption on or off, or if a key has a wrong length. It
// also does so if the cluster has other replicas and keys omits the key in use.
func (n *Node) SetKeys(keys [][]byte) error {
	switch {
	case n.keys == nil && len(keys) == 0:
		return nil
	case n.keys == nil:
		return errNotEncrypted
	case len(keys) == 0:
		return errNoKey
	}
	return n.keys.Replace(keys, len(n.Members()) > 1)
}

// Keys returns the keys of gossip and links, the one in use first. There are none if nothing is
// encrypted.
func (n *Node) Keys() [][]byte { return n.keys.Keys() }
