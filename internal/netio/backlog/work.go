package backlog

// Converting or compressing a message takes about a hundred times as long as copying it. These constants bound how many
// bytes a sender converts or compresses itself. It leaves larger messages to the receiving session. The conversion of
// a call's first message is exempt: its sender always does that.
const (
	// MaxLinkEncodeBytes is the most bytes that the reader of a link between routers converts or compresses itself. It is low because
	// that goroutine serves the clients of all realms.
	MaxLinkEncodeBytes = 16 << 10
	// maxClientEncodeBytes is the most bytes that a sender converts or compresses itself, unless it reads a link between routers. Such
	// senders need a limit because they may hold a lock that a link's reader needs.
	maxClientEncodeBytes = 256 << 10
	// compressionOverheadBytes is the fixed cost of compressing a message, expressed as an equivalent number of bytes. It
	// counts against the bytes that the reader of a link between routers may compress.
	compressionOverheadBytes = 2 << 10
)

// SetLinkReader records that the goroutine that owns v reads a link to another router.
func (v *Via) SetLinkReader() { v.linkReader = true }

// MayBeLinkReader reports whether the goroutine reads a link to another router. It also returns true for a nil Via, whose
// goroutine is unknown.
func (v *Via) MayBeLinkReader() bool { return v == nil || v.linkReader }

// TooMuchWork reports whether a message of n bytes is too large for the goroutine to convert or compress.
func (v *Via) TooMuchWork(n int) bool {
	return n > MaxLinkEncodeBytes && (n > maxClientEncodeBytes || v.MayBeLinkReader())
}

// MayCompressEvent reports whether the goroutine may compress an event of n bytes for one more subscriber, and if so records
// that work. A link's reader may compress MaxLinkEncodeBytes bytes in total between two calls of Flush.
func (v *Via) MayCompressEvent(n int) bool {
	if v == nil || !v.linkReader {
		return !v.TooMuchWork(n)
	}
	work := int(v.compressedEventBytes) + compressionOverheadBytes + n
	if work > MaxLinkEncodeBytes {
		return false
	}
	v.compressedEventBytes = int32(work)
	return true
}
