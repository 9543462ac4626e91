package transport

import (
	"bytes"
	"encoding/binary"
	"iter"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// batching is how several WAMP messages share one message of the transport (WAMP advanced profile,
// "Message Batching"). An empty batch is invalid.
type batching uint8

const (
	unbatched    batching = iota
	batchLines            // JSON: each message ends in a separator
	batchLengths          // binary serializations: four octets of length, big-endian, before each
)

const (
	separator = 0x1e // ASCII RS
	// oldSeparator is written by some versions of Autobahn|Python, because an old version of the specification gives the
	// separator as octal 30. Neither separator can occur in JSON, so both are accepted. A client that uses oldSeparator also
	// receives it.
	oldSeparator = 0x18
	// searchWindow is how many bytes are searched for both separators at a time.
	searchWindow = 1 << 10

	batchPrefix = 4        // size of a message's length prefix in bytes
	batchSize   = 32 << 10 // a batch above this size in bytes accepts no further message
)

// batchingOf returns the kind of batching of a serialization.
func batchingOf(f wamp.Format) batching {
	if f == wamp.JSON {
		return batchLines
	}
	return batchLengths
}

// split returns the first message of a batch and the rest.
func (bt batching) split(b []byte) (message, rest []byte, sep byte, err error) {
	if bt == batchLines {
		i := indexSeparator(b)
		if i < 0 {
			return nil, nil, 0, protocolError(CloseInvalidData, "a message of a JSON batch does not end in the octet 0x1e")
		}
		return b[:i:i], b[i+1:], b[i], nil
	}
	if len(b) < batchPrefix {
		return nil, nil, 0, protocolError(CloseInvalidData, "a batch ends in %d octets that are no message", len(b))
	}
	n := uint64(binary.BigEndian.Uint32(b))
	if b = b[batchPrefix:]; n > uint64(len(b)) {
		return nil, nil, 0, protocolError(CloseInvalidData, "a message of a batch is announced with %d bytes, and %d are left", n, len(b))
	}
	return b[:n:n], b[n:], 0, nil
}

// check returns an error if b is a malformed batch.
func (bt batching) check(b []byte) (err error) {
	for bt != unbatched && len(b) > 0 && err == nil {
		_, b, _, err = bt.split(b)
	}
	return err
}

// messages yields the messages in b, which has passed check. A list of them could take 24 times the size of b.
func (bt batching) messages(b []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		if bt == unbatched {
			yield(b)
			return
		}
		for len(b) > 0 {
			message, rest, _, _ := bt.split(b)
			if !yield(message) {
				return
			}
			b = rest
		}
	}
}

// indexSeparator returns the index of the first separator of either kind, or -1. Searching all of b for the unused kind
// would take quadratic time for a batch, and bytes.IndexAny is slow for large messages.
func indexSeparator(b []byte) int {
	for start := 0; start < len(b); start += searchWindow {
		window := b[start:min(start+searchWindow, len(b))]
		i := bytes.IndexByte(window, separator)
		if old := bytes.IndexByte(window, oldSeparator); i < 0 || old >= 0 && old < i {
			i = old
		}
		if i >= 0 {
			return start + i
		}
	}
	return -1
}

// open begins a message of a batch at the end of b.
func (bt batching) open(b []byte) []byte {
	if bt == batchLengths {
		b = append(b, zeros[:batchPrefix]...)
	}
	return b
}

// close ends the message of a batch that begins at b[start:].
func (bt batching) close(b []byte, start int, sep byte) []byte {
	switch bt {
	case batchLines:
		b = append(b, sep)
	case batchLengths:
		binary.BigEndian.PutUint32(b[start:], uint32(len(b)-start-batchPrefix))
	}
	return b
}
