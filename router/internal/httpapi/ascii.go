package httpapi

import (
	"context"
	"encoding/binary"
	"encoding/hex"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/segmentio/asm/ascii"
)

// Server-sent events are written in ASCII, with JSON's escapes for all other characters. The standard prescribes UTF-8, but
// Python's requests assumes Latin-1, and httpx ends a line at U+0085, U+2028 and U+2029, so that a user's text could add
// an event. A charset in the content type would break the pages that compare that header exactly.
//
// Events wait in UTF-8, and are escaped piece by piece as they are written. So the escapes, which can triple the size of
// a text, do not count against a client's backlog, and cost the sender's goroutine nothing.

const (
	// escapedChunkSize is how many bytes of escaped text are buffered before a write.
	escapedChunkSize = 16 << 10
	// longestEscape is the length of the longest JSON escape of one character: a surrogate pair.
	longestEscape = len(`\ud83d\ude00`)
	// maxEscapeGrowth is the largest factor by which escaping can lengthen valid UTF-8.
	maxEscapeGrowth = 3
)

// writeASCII writes text with JSON escapes in place of non-ASCII characters, and reports whether all was written. text must
// consist of whole server-sent events, with such characters only inside JSON strings.
func (o *output) writeASCII(ctx context.Context, text []byte) bool {
	if ascii.Valid(text) {
		return o.write(ctx, text)
	}
	chunk := make([]byte, 0, min(maxEscapeGrowth*len(text), escapedChunkSize+longestEscape))
	for len(text) > 0 {
		chunk, text = escapeChunk(chunk[:0], text)
		if !o.write(ctx, chunk) {
			return false
		}
		o.partial = len(text) > 0
	}
	return true
}

// escapeChunk appends text to chunk, with JSON escapes for non-ASCII characters, until chunk has escapedChunkSize bytes. It
// returns the extended chunk and the unprocessed rest of text.
func escapeChunk(chunk, text []byte) (filled, rest []byte) {
	for len(text) > 0 && len(chunk) < escapedChunkSize {
		if text[0] < utf8.RuneSelf {
			chunk = append(chunk, text[0])
			text = text[1:]
			continue
		}
		r, size := utf8.DecodeRune(text)
		text = text[size:]
		var units [2]uint16
		for _, unit := range utf16.AppendRune(units[:0], r) {
			var code [2]byte
			binary.BigEndian.PutUint16(code[:], unit)
			chunk = hex.AppendEncode(append(chunk, `\u`...), code[:])
		}
	}
	return chunk, text
}
