// Package scan checks quickly that a value in JSON, MessagePack or CBOR is well-formed.
//
// Each function returns the offset after the value, or [Unsure]. It never accepts a malformed value, but it may give up on a
// rare or deeply nested one. Package wamp then reads the value again with its full parser, which also reports the reason for
// an error.
package scan

// Unsure is the result for a value that is malformed, or that this package does not handle.
const Unsure = -1

// MaxDepth is the deepest nesting that is accepted.
const MaxDepth = 32

const (
	ones  = 0x0101010101010101
	highs = 0x8080808080808080
)
