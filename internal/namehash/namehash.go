// Package namehash hashes the names of procedures and topics.
//
// The hash has no secret key, because all routers and all releases must compute the same value. So anyone can find two names
// with the same hash. It is used to spread names over slots and hash tables, never to identify a name.
package namehash

import (
	"sync/atomic"

	"github.com/cespare/xxhash/v2"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// truncatedBits is the mask of the bits that are cleared in every hash. It is 0 unless a test has called Cut to provoke
// collisions.
var truncatedBits atomic.Uint64

// sum returns the hash of a name in 1..2^53, the range of WAMP ids. kind separates procedures from topics.
func sum(kind byte, realm string, match wamp.Match, uri string) wamp.ID {
	name := append(make([]byte, 0, 128), kind, byte(match))
	name = append(name, realm...)
	name = append(name, 0)
	name = append(name, uri...)
	return wamp.ID(xxhash.Sum64(name)&(1<<53-1)&^truncatedBits.Load() | 1)
}

// Cut truncates all hashes in the process to the given number of bits, so that a test has collisions everywhere. It keeps
// the lowest of the bits that select a procedure's hash slot, and so the router responsible for it. No router may run while
// Cut or restore is called.
func Cut(bits int) (restore func()) {
	const lowestBitOfSlot = 3
	before := truncatedBits.Swap(^(uint64(1<<bits-1) << lowestBitOfSlot))
	return func() { truncatedBits.Store(before) }
}
