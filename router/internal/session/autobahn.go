package session

import (
	"bytes"
	"fmt"
	"regexp"
	"unicode/utf8"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Autobahn|Python ends its session when it receives certain payloads that other clients accept, so one caller could
// disconnect every callee of a pool. The router refuses to send exactly those payloads, and only to that library. This
// project's Python package can read them.

const (
	// cryptoboxFeature identifies Autobahn|Python, which sends no agent in HELLO.
	cryptoboxFeature = "payload_encryption_cryptobox"
	// escapedNUL marks binary data at the beginning of a JSON string. JSON has no other spelling of that character.
	escapedNUL = `\u0000`
)

var (
	// These patterns match is_valid_enc_algo and is_valid_enc_serializer in autobahn/wamp/message.py.
	knownAlgorithm  = regexp.MustCompile(`^(cryptobox|mqtt|xbr|x_([a-z][0-9a-z_]+)?)$`)
	knownSerializer = regexp.MustCompile(`^(json|msgpack|cbor|ubjson|flatbuffers|x_([a-z][0-9a-z_]+)?)$`)

	errBadBase64   = fmt.Errorf("%w: Autobahn|Python cannot read a string that begins with NUL and is not base64", wamp.ErrUnrepresentable)
	errTransparent = fmt.Errorf("%w: with enc_algo, Autobahn|Python needs binary data, a text as enc_key, and an enc_algo and "+
		"enc_serializer that it knows", wamp.ErrUnrepresentable)
)

// checkForAutobahn returns an error if Autobahn|Python would end its session on receiving m. m must already be in the
// client's serialization.
func checkForAutobahn(m *wamp.Message) error {
	if m.Type != wamp.Invocation && m.Type != wamp.Event && m.Type != wamp.Result && m.Type != wamp.Error {
		return nil
	}
	if m.Payload.Format == wamp.JSON && (hasBadBase64(m.Payload.Args) || hasBadBase64(m.Payload.Kwargs)) {
		return errBadBase64
	}
	if m.Dict.Format == wamp.JSON && hasBadBase64(m.Dict.Raw) {
		return errBadBase64
	}
	args := wamp.Value{Format: m.Payload.Format, Raw: m.Payload.Args}
	if args.Scalar() && !isReadableTransparent(args, m.Dict) {
		return errTransparent
	}
	return nil
}

// isReadableTransparent reports whether Autobahn|Python accepts a message with payload transparency.
func isReadableTransparent(payload wamp.Value, details wamp.Dict) bool {
	for key, value := range details.All() {
		name, _ := value.Str()
		switch {
		case value.IsNull():
		case key == "enc_algo" && !knownAlgorithm.MatchString(name),
			key == "enc_serializer" && !knownSerializer.MatchString(name),
			key == "enc_key" && !isText(value):
			return false
		}
	}
	return !isText(payload)
}

// isText reports whether v is a text string, as opposed to binary data that is encoded as a JSON string.
func isText(v wamp.Value) bool {
	if v.Format == wamp.JSON && bytes.HasPrefix(v.Raw, []byte(`"`+escapedNUL)) {
		return false
	}
	_, ok := v.Str()
	return ok
}

// hasBadBase64 reports whether text, which is valid JSON, contains a binary value (a string that begins with NUL) whose
// base64 Python cannot decode. Object keys are ignored.
func hasBadBase64(text []byte) bool {
	for {
		at := bytes.Index(text, []byte(escapedNUL))
		if at < 0 {
			return false
		}
		end := endOfString(text, at)
		opens := bytes.HasSuffix(text[:at], []byte(`"`)) && !bytes.HasSuffix(text[:at], []byte(`\"`))
		isKey := bytes.HasPrefix(bytes.TrimSpace(text[end:]), []byte(":"))
		if opens && !isKey && !pythonDecodes(text[at-1:end]) {
			return true
		}
		text = text[end:]
	}
}

// endOfString returns the index after the closing quote of the JSON string that contains text[at].
func endOfString(text []byte, at int) int {
	for {
		length := bytes.IndexByte(text[at:], '"')
		if length < 0 {
			return len(text)
		}
		quote := at + length
		backslashes := quote - len(bytes.TrimRight(text[:quote], `\`))
		at = quote + 1
		if backslashes%2 == 0 {
			return at
		}
	}
}

// isBase64Digit is a lookup table that is true for the 64 characters of standard base64.
var isBase64Digit = func() (table [256]bool) {
	for _, c := range []byte("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/") {
		table[c] = true
	}
	return table
}()

// skipBase64Groups returns text without its leading groups of eight base64 digits, which are always valid. Binary data is
// checked for each subscriber, and this loop is several times as fast as that of pythonDecodes.
func skipBase64Groups(text []byte) []byte {
	is := &isBase64Digit
	for len(text) >= 8 && is[text[0]] && is[text[1]] && is[text[2]] && is[text[3]] &&
		is[text[4]] && is[text[5]] && is[text[6]] && is[text[7]] {
		text = text[8:]
	}
	return text
}

// pythonDecodes reports whether Python's base64.b64decode accepts a quoted JSON string that begins with NUL. b64decode skips
// ASCII characters outside the base64 alphabet, and ignores digits after a complete padding.
func pythonDecodes(quoted []byte) bool {
	text := quoted[len(`"`+escapedNUL):]
	if bytes.IndexByte(text, '\\') >= 0 {
		unescaped, _ := wamp.Value{Format: wamp.JSON, Raw: quoted}.Str()
		text = []byte(unescaped)
	}
	var digits, pads int
	padded := false
	for _, c := range skipBase64Groups(text) {
		switch {
		case isBase64Digit[c]:
			digits++
			pads = 0
		case c >= utf8.RuneSelf:
			return false
		case c == '=' && digits%4 >= 2:
			pads++
			padded = padded || digits%4+pads >= 4
		}
	}
	return padded || digits%4 == 0
}
