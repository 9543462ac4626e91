package wire

import (
	"encoding/binary"
)

// OrderMarker is a frame that a router sends behind its calls on one path between routers. Later calls on other paths are
// delivered only after it has arrived; see package ordering.
type Mark struct {
	Number uint64
	// ForAll is true if the receiver must forward this marker to all routers. It has chosen the callees of the preceding
	// calls, and may have forwarded those calls to any router.
	ForAll bool
	// Origin is the callers' router if another router has forwarded this frame. Otherwise it is 0.
	Origin uint64
}

// Frame implements Message.
func (m Mark) Frame() Frame {
	return Frame{Kind: KindMark, number: m.Number, seq: boolToUint(m.ForAll), origin: m.Origin}
}

// Mark returns the content of a frame of KindMark.
func (f *Frame) Mark() Mark {
	return Mark{Number: f.number, ForAll: f.seq == 1, Origin: f.origin}
}

// MarkID identifies a marker frame that a router has sent behind its calls, so that later calls can wait for its arrival.
type MarkID struct {
	// To is the hash of the router that the marker was sent to. Forwarded is true if that router chooses the callees and
	// forwards the calls, and so forwards the marker to all routers.
	To     uint64
	Dealt  bool
	Number uint64
}

// Marks is an encoded list of the ordering markers that must arrive before a call is delivered, with at most one for each
// path between routers. The zero value is empty.
type Marks string

const markSize = 1 + 8 + 8

// All decodes the list, and yields the ID of each marker frame.
func (m Marks) All(yield func(MarkID) bool) {
	for ; len(m) >= markSize; m = m[markSize:] {
		b := []byte(m[:markSize])
		id := MarkID{Dealt: b[0] == 1, To: binary.BigEndian.Uint64(b[1:]), Number: binary.BigEndian.Uint64(b[9:])}
		if !yield(id) {
			return
		}
	}
}

// With returns a copy of the list with the given marker appended, and without any earlier marker for the same path between
// routers.
func (m Marks) With(added MarkID) Marks {
	b := make([]byte, 0, len(m)+markSize)
	for id := range m.All {
		if id.To != added.To || id.Dealt != added.Dealt {
			b = appendMarkID(b, id)
		}
	}
	return Marks(appendMarkID(b, added))
}

func appendMarkID(b []byte, id MarkID) []byte {
	b = append(b, bit(1, id.Dealt))
	b = binary.BigEndian.AppendUint64(b, id.To)
	return binary.BigEndian.AppendUint64(b, id.Number)
}
