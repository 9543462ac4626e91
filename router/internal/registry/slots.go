package registry

import (
	"math/bits"

	"github.com/cespare/xxhash/v2"

	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// SlotCount is the number of slots, the buckets that procedures are hashed to. Each slot is owned by one router, so this
// number bounds the size of a message that claims ownership, and how evenly routers share the work.
const SlotCount = 1024

// SlotID is the number of a slot (a hash bucket of procedures), less than SlotCount.
type SlotID uint16

// SlotOf returns the hash bucket of the procedure with this registration id.
func SlotOf(id wamp.ID) SlotID { return SlotID(uint64(id) >> 3 % SlotCount) }

// HashOf returns the hash of a router process's id.
func HashOf(id member.ID) uint64 { return xxhash.Sum64String(string(id)) }

// Score returns a router's weight for the bucket of procedures s in rendezvous hashing (Thaler and Ravishankar, 1998).
// member is the hash of the router's id. The router with the highest score should own the bucket. When a router joins or
// leaves, only the buckets that it wins or loses move. The mixing function is that of SplitMix64 (Steele, Lea and Flood,
// 2014).
func Score(member uint64, s SlotID) uint64 {
	return mix(member + (uint64(s)+1)*0x9e3779b97f4a7c15)
}

// mix is the mixing function of SplitMix64.
func mix(x uint64) uint64 {
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// SlotSet is a bit set of slots, the hash buckets of procedures.
type SlotSet [SlotCount / 64]uint64

// Add adds a slot.
func (s *SlotSet) Add(id SlotID) { s[id/64] |= 1 << (id % 64) }

// Remove removes a slot.
func (s *SlotSet) Remove(id SlotID) { s[id/64] &^= 1 << (id % 64) }

// Has reports whether the set contains a slot.
func (s *SlotSet) Has(id SlotID) bool { return s[id/64]&(1<<(id%64)) != 0 }

// Empty reports whether the set contains no slot.
func (s *SlotSet) Empty() bool { return *s == SlotSet{} }

// Each calls f for each slot, in ascending order.
func (s *SlotSet) Each(f func(SlotID)) {
	for i, word := range s {
		for ; word != 0; word &= word - 1 {
			f(SlotID(i*64 + bits.TrailingZeros64(word)))
		}
	}
}
