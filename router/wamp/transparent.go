package wamp

// Payload transparency is the predecessor of WAMP's payload passthru mode, and is used by Autobahn|Python and Crossbar.io.
// The options contain enc_algo, enc_key and enc_serializer. Instead of Arguments and ArgumentsKw, the message has a single
// binary value that only the clients can interpret. In JSON that value is a string.

// encAlgoOption is the option or detail that marks a message whose payload is one opaque value.
const encAlgoOption = "enc_algo"

// transparentPayload reads the opaque payload of a message with enc_algo, and reports whether it succeeded. It is called
// after the decoder has failed to find the list of Arguments.
func (d *decoder) transparentPayload(m *Message, more *bool) bool {
	if k := d.kindAt(d.b, d.at); d.why != whyNotList || k != kindString && k != kindBinary {
		return false
	}
	// Refuse an enc_algo with a leading NUL, which marks binary data in JSON. A receiver with another serialization would
	// not get it as a string.
	if algorithm, _ := m.Dict.Str(encAlgoOption); algorithm == "" || algorithm[0] == 0 {
		return false
	}
	start := d.at
	if d.at, d.why = d.skip(d.b, d.at, 0); d.why != "" {
		return false
	}
	m.Payload.Args = d.b[start:d.at:d.at]
	*more = d.more()
	return d.why == ""
}
