package wire

import (
	"encoding/binary"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// SkippedCallees is an encoded list of the callees that a call must not be offered to, each with the reason. The zero value is empty.
type SkippedCallees []byte

// The reasons for skipping a callee. They are encoded in the two highest bits of the number that identifies the callee's
// registration. These bits are free, because that number is a time in microseconds since 1970.
const (
	skipGone = iota
	skipTried
	skipLimited
	skipBusy

	skipShift = 62
)

// EncodeSkippedCallees encodes the lists of callees in s.
func EncodeSkippedCallees(s *registry.Skip) SkippedCallees {
	if len(s.Gone)+len(s.Tried)+len(s.Limited)+len(s.Busy) == 0 {
		return nil
	}
	var b SkippedCallees
	for why, stamps := range [...][]uint64{skipGone: s.Gone, skipTried: s.Tried, skipLimited: s.Limited, skipBusy: s.Busy} {
		for _, stamp := range stamps {
			b = binary.BigEndian.AppendUint64(b, stamp|uint64(why)<<skipShift)
		}
	}
	return b
}

// AddTo decodes c, and appends each callee to the list in s for its reason.
func (c SkippedCallees) AddTo(s *registry.Skip) {
	for ; len(c) >= 8; c = c[8:] {
		v := binary.BigEndian.Uint64(c)
		stamp := v &^ (3 << skipShift)
		switch v >> skipShift {
		case skipGone:
			s.Gone = append(s.Gone, stamp)
		case skipTried:
			s.Tried = append(s.Tried, stamp)
		case skipLimited:
			s.Limited = append(s.Limited, stamp)
		case skipBusy:
			s.Busy = append(s.Busy, stamp)
		}
	}
}
