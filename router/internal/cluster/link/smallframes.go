package link

// Large calls can keep a link's send buffer at softLimit, and take any room as soon as it is free. A small call that waited
// for room would be overtaken again and again. So small frames have a softLimit of their own, toward which larger frames do
// not count.

// smallFrameSizes holds the largest frame, in bytes, of each class of small frames, in ascending order.
var smallFrameSizes = [...]int{2 << 10, 32 << 10}

// smallFrameLimit is the size of the send buffer, in bytes, at which even small frames must wait, so that they never take it
// to hardLimit.
const smallFrameLimit = hardLimit / 8

// smallFrameBytes counts, for each of smallFrameSizes, the bytes of the buffered frames of at most that size. A count is too
// high while a part of the buffer is written, but never too low.
type smallFrameBytes [len(smallFrameSizes)]int

// add counts a frame of size bytes.
func (b *smallFrameBytes) add(size int) {
	for class, largest := range smallFrameSizes {
		if size <= largest {
			b[class] += size
		}
	}
}

// shrinkTo records that only the given number of bytes is left in the buffer.
func (b *smallFrameBytes) shrinkTo(buffered int) {
	for class := range b {
		b[class] = min(b[class], buffered)
	}
}

// hasRoomFor reports whether a frame of size bytes is small, and its class is below softLimit.
func (b *smallFrameBytes) hasRoomFor(size int) bool {
	for class, largest := range smallFrameSizes {
		if size <= largest {
			return b[class] < softLimit
		}
	}
	return false
}
