package wamp

// MaxDepth is how many arrays and maps may lie inside one another in a payload or a
// dictionary, the payload's own array or map included. It bounds the stack that a hostile
// message can make the router use.
const MaxDepth = 128

// minScanSize is the input size, in bytes, at which package scan becomes faster than the full parser for MessagePack and
// CBOR.
const minScanSize = 32

// kind is the type of an encoded value, as shown by its first byte.
type kind uint8

const (
	kindNone kind = iota // the end of the input, or a byte that begins no value
	kindNull
	kindBool
	kindNumber
	kindString
	kindBinary
	kindArray
	kindMap
	kindOther // extension types, tags, simple values
)

var kindNames = [...]string{
	kindNone: "nothing valid", kindNull: "null", kindBool: "a boolean", kindNumber: "a number",
	kindString: "a string", kindBinary: "binary data", kindArray: "a list",
	kindMap: "a dictionary", kindOther: "an extension value",
}

// The reasons why a value is invalid. They are constants so that detecting an error allocates nothing, and hostile input
// costs no more than valid input.
const (
	whyShort    = "the message ends in the middle of a value"
	whyDeep     = "lists and dictionaries are nested more than 128 deep"
	whyUTF8     = "a string is not valid UTF-8"
	whyKey      = "a dictionary key is not a string"
	whyInvalid  = "a byte here starts no value"
	whyNotInt   = "expected an integer"
	whyNotStr   = "expected a string"
	whyNotList  = "expected a list"
	whyNotDict  = "expected a dictionary"
	whyTooLarge = "the integer is too large"
)

// syntax is the parser and writer of one serialization. It can read and write the fields that precede a message's payload,
// skip any value, and convert values between serializations (transcode.go).
//
// The reading methods take the input b and an offset i. On success they return the offset after the consumed bytes and an
// empty why. On failure they return the offset of the error and a reason, such as whyShort.
type syntax interface {
	// enter reads the header of the array or map at offset i; k says which is expected. Pass the returned state to step.
	enter(b []byte, i int, k kind) (next, state int, why string)
	// step moves to the next element (for a map: to the next key), or past the end.
	step(b []byte, i, state int) (next, newState int, more bool, why string)
	// toValue moves from the end of a key to its value.
	toValue(b []byte, i int) (next int, why string)
	// end skips the white space that JSON allows after the last value, and returns the new offset.
	end(b []byte, i int) int

	kindAt(b []byte, i int) kind
	uint(b []byte, i int) (v uint64, next int, why string)
	// str reads a string. It aliases b unless the string is escaped or in chunks.
	str(b []byte, i int) (s string, next int, why string)
	// skip steps over one value that has at most depth levels, checking all of it.
	skip(b []byte, i, depth int) (next int, why string)
	// scalar reads a value that is neither list nor map into the item. It also accepts the invalid values that Decode
	// repairs.
	scalar(b []byte, i int, it *item) (next int, why string)

	appendArray(dst []byte, n int) []byte
	appendMap(dst []byte, n int) []byte
	appendUint(dst []byte, v uint64) []byte
	appendString(dst []byte, s string) []byte
	appendBool(dst []byte, v bool) []byte
	appendItem(dst []byte, it *item) []byte
}

var syntaxes = [...]syntax{JSON: jsonSyntax{}, MessagePack: msgpackSyntax{}, CBOR: cborSyntax{}}

// syntax returns the parser and writer for f, or nil if f is not a valid Format.
func (f Format) syntax() syntax {
	if int(f) < len(syntaxes) {
		return syntaxes[f]
	}
	return nil
}

// skipMap validates and skips a map whose keys must be strings, as WAMP requires for options, details and ArgumentsKw.
// Nested maps belong to the application, and may have any keys.
func skipMap(s syntax, b []byte, i, depth int) (int, string) {
	if _, json := s.(jsonSyntax); json && i < len(b) && b[i] == '{' { // keys in JSON are always strings
		return s.skip(b, i, depth)
	}
	i, state, why := s.enter(b, i, kindMap)
	for why == "" {
		var more bool
		if i, state, more, why = s.step(b, i, state); !more || why != "" {
			return i, why
		}
		if k := s.kindAt(b, i); k != kindString && k != kindNone {
			return i, whyKey
		}
		if i, why = s.skip(b, i, 0); why != "" {
			return i, why
		}
		if i, why = s.toValue(b, i); why != "" {
			return i, why
		}
		i, why = s.skip(b, i, depth-1)
	}
	return i, why
}

// skipArray steps over a list.
func skipArray(s syntax, b []byte, i, depth int) (int, string) {
	if i >= len(b) {
		return i, whyShort
	}
	if s.kindAt(b, i) != kindArray {
		return i, whyNotList
	}
	return s.skip(b, i, depth)
}
