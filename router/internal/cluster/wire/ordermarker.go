package wire

import (
	"encoding/binary"
)

// OrderMarker is a frame that a router sends behind its calls on one path between routers. Later calls on other paths are
// delivered only after it has arrived; see package ordering.
type OrderMarker struct {
	Number uint64
	// ForwardToAll is true if the receiver must forward this marker to all routers. It has chosen the callees of the preceding
	// calls, and may have forwarded those calls to any router.
	ForwardToAll bool
	// Origin is the callers' router if another router has forwarded this frame. Otherwise it is 0.
	Origin uint64
}

// Frame implements Message.
func (m OrderMarker) Frame() Frame {
	return Frame{Kind: KindOrderMarker, number: m.Number, seq: boolToUint(m.ForwardToAll), origin: m.Origin}
}

// OrderMarker returns the content of a frame of KindOrderMarker.
func (f *Frame) OrderMarker() OrderMarker {
	return OrderMarker{Number: f.number, ForwardToAll: f.seq == 1, Origin: f.origin}
}

// OrderMarkerID identifies a marker frame that a router has sent behind its calls, so that later calls can wait for its arrival.
type OrderMarkerID struct {
	// To is the hash of the router that the marker was sent to. Forwarded is true if that router chooses the callees and
	// forwards the calls, and so forwards the marker to all routers.
	To        uint64
	Forwarded bool
	Number    uint64
}

// OrderMarkers is an encoded list of the ordering markers that must arrive before a call is delivered, with at most one for each
// path between routers. The zero value is empty.
type OrderMarkers string

const markerIDSize = 1 + 8 + 8

// All decodes the list, and yields the ID of each marker frame.
func (m OrderMarkers) All(yield func(OrderMarkerID) bool) {
	for ; len(m) >= markerIDSize; m = m[markerIDSize:] {
		b := []byte(m[:markerIDSize])
		id := OrderMarkerID{Forwarded: b[0] == 1, To: binary.BigEndian.Uint64(b[1:]), Number: binary.BigEndian.Uint64(b[9:])}
		if !yield(id) {
			return
		}
	}
}

// With returns a copy of the list with the given marker appended, and without any earlier marker for the same path between
// routers.
func (m OrderMarkers) With(added OrderMarkerID) OrderMarkers {
	b := make([]byte, 0, len(m)+markerIDSize)
	for id := range m.All {
		if id.To != added.To || id.Forwarded != added.Forwarded {
			b = appendMarkerID(b, id)
		}
	}
	return OrderMarkers(appendMarkerID(b, added))
}

func appendMarkerID(b []byte, id OrderMarkerID) []byte {
	b = append(b, bit(1, id.Forwarded))
	b = binary.BigEndian.AppendUint64(b, id.To)
	return binary.BigEndian.AppendUint64(b, id.Number)
}
