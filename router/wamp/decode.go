package wamp

import "strconv"

// Decode parses one frame into m, which it overwrites. URI, Text, Dict.Raw and the payload alias frame, and are valid only
// while its bytes are unchanged.
//
// The whole frame is validated: it is exactly one well-formed list, its elements match its message type, ids are 1 to
// [MaxID], options, details and ArgumentsKw have strings as keys, all strings are UTF-8, and nothing is nested deeper than
// [MaxDepth]. A null for options, details, Arguments or ArgumentsKw is treated as empty. URIs are not checked, because the
// allowed form depends on the request ([URILimits.Check]).
//
// Decode repairs some invalid values that common encoders write: NaN and infinite numbers in JSON, as written by Python,
// strings that are not UTF-8 in MessagePack and CBOR, and keys of ArgumentsKw that are not strings. Repaired options or
// payloads of a JSON message are returned in CBOR.
//
// The error is a *[DecodeError]. If its field TooDeep is true, m is partly filled. Decode does not panic. It allocates only
// if a string before the payload is escaped (JSON) or in chunks (CBOR), or if a value is repaired.
func Decode(f Format, frame []byte, m *Message) error {
	*m = Message{}
	if f == JSON && decodeCompactJSON(frame, m) || f == MessagePack && decodeCompactMessagePack(frame, m) {
		return nil
	}
	s := f.syntax()
	if s == nil {
		return &DecodeError{Format: f, Reason: "no such serialization"}
	}
	d := decoder{syntax: s, format: f, b: frame}
	if d.message(m) {
		return nil
	}
	return &DecodeError{Format: f, Type: m.Type, Offset: d.at, Reason: d.reason(), TooDeep: d.tooDeep}
}

// decoder holds the position of Decode in a frame. A method that fails returns false, and stores the error's offset in d.at
// and its reason in d.why.
type decoder struct {
	syntax
	format       Format
	b            []byte
	at           int
	state        int // the iteration state for the message's outer list; see syntax.step
	field        field
	why          string
	invalidValue uint64 // the invalid message type or id, for the error text
	tooDeep      bool   // true if the arguments or details exceed MaxDepth
}

const (
	whyUnknownType    = "no such message type: "
	whyBadRequestType = "an ERROR cannot answer "
	whyBadID          = "ids are 1 to 9007199254740992, not "
	whyMissing        = "is missing"
	whyTooMany        = "the message has more elements than its type allows"
	whyTrailing       = "something follows the end of the message"
)

// reason returns the text of an error. It is separate so that detecting an error stays cheap.
func (d *decoder) reason() string {
	why := d.why
	switch why {
	case whyUnknownType, whyBadRequestType, whyBadID:
		why += strconv.FormatUint(d.invalidValue, 10)
	case whyMissing:
		return fieldNames[d.field] + " is missing"
	}
	if d.field != 0 {
		return fieldNames[d.field] + ": " + why
	}
	return why
}

func (d *decoder) message(m *Message) bool {
	var t uint64
	var more bool
	if d.at, d.state, d.why = d.enter(d.b, jsonStart(d.format, d.b), kindArray); d.why != "" {
		return false
	}
	if more = d.more(); !more {
		d.why = orElse(d.why, "the message type is missing")
		return false
	}
	if t, d.at, d.why = d.uint(d.b, d.at); d.why != "" {
		return false
	}
	l := layoutOf(t)
	if l == nil {
		d.why, d.invalidValue = whyUnknownType, t
		return false
	}
	m.Type = MessageType(t)
	for _, d.field = range l.fields {
		if !d.more() {
			d.why = orElse(d.why, whyMissing)
			return false
		}
		if !d.readField(m) {
			return false
		}
	}
	d.field = 0
	if more = d.more(); more && l.dict {
		if m.Dict.Raw, more = d.raw(kindMap); d.why != "" {
			return false
		}
		m.Dict.Format = d.format
	}
	if more && l.payload && !d.payload(m, &more) {
		return false
	}
	return d.finish(more)
}

// payload reads Arguments and ArgumentsKw, and reports whether they are valid. d.at must point to Arguments.
func (d *decoder) payload(m *Message, more *bool) bool {
	at, state := d.at, d.state
	if d.readPayload(m, more) || d.transparentPayload(m, more) || d.repairPayload(m, more, at, state) {
		return true
	}
	m.Payload, d.tooDeep = Payload{}, d.why == whyDeep
	return false
}

func (d *decoder) readPayload(m *Message, more *bool) bool {
	m.Payload.Format = d.format
	if m.Payload.Args, *more = d.raw(kindArray); d.why != "" {
		return false
	}
	if *more {
		m.Payload.Kwargs, *more = d.raw(kindMap)
	}
	return d.why == ""
}

// finish checks that the message ends here.
func (d *decoder) finish(more bool) bool {
	if d.why != "" {
		return false
	}
	if more {
		d.why = whyTooMany
		return false
	}
	if d.at = d.end(d.b, d.at); d.at != len(d.b) {
		d.why = whyTrailing
		return false
	}
	return true
}

// more advances to the next element of the message's list, and reports whether there is one.
func (d *decoder) more() bool {
	var more bool
	d.at, d.state, more, d.why = d.step(d.b, d.at, d.state)
	return more && d.why == ""
}

// raw returns the encoded list or dictionary at d.at, or nil for a null, and advances to the next element. more is true if
// there is a next element.
func (d *decoder) raw(k kind) (raw []byte, more bool) {
	start, got := d.at, d.kindAt(d.b, d.at)
	switch {
	case got == kindNull:
		d.at, d.why = d.skip(d.b, d.at, 0)
	case k == kindMap:
		d.at, d.why = skipMap(d.syntax, d.b, d.at, MaxDepth)
		raw = d.b[start:d.at:d.at]
	default:
		d.at, d.why = skipArray(d.syntax, d.b, d.at, MaxDepth)
		raw = d.b[start:d.at:d.at]
	}
	if d.why != "" {
		return nil, false
	}
	return raw, d.more()
}

// readField reads the element at d.at into the field of m that d.field names, and reports whether it is valid.
func (d *decoder) readField(m *Message) bool {
	var id uint64
	switch d.field {
	case fieldRealm:
		if d.kindAt(d.b, d.at) == kindNull {
			d.at, d.why = d.skip(d.b, d.at, 0)
			return d.why == ""
		}
		m.URI, d.at, d.why = d.str(d.b, d.at)
		return d.why == ""
	case fieldURI:
		m.URI, d.at, d.why = d.str(d.b, d.at)
		return d.why == ""
	case fieldText:
		m.Text, d.at, d.why = d.str(d.b, d.at)
		return d.why == ""
	case fieldDict:
		if d.kindAt(d.b, d.at) == kindNull {
			m.Dict.Format = d.format
			d.at, d.why = d.skip(d.b, d.at, 0)
			return d.why == ""
		}
		start := d.at
		if d.at, d.why = skipMap(d.syntax, d.b, d.at, MaxDepth); d.why != "" {
			d.noteDeepDetails(m)
			return d.repairDict(m, start)
		}
		m.Dict = Dict{Format: d.format, Raw: d.b[start:d.at:d.at]}
		return true
	}
	if id, d.at, d.why = d.uint(d.b, d.at); d.why != "" {
		return false
	}
	if d.field == fieldRequestType {
		m.Of = MessageType(id)
		if id > uint64(Yield) || !answeredByError(m.Of) {
			d.why, d.invalidValue = whyBadRequestType, id
		}
		return d.why == ""
	}
	if id > uint64(MaxID) || id == 0 && d.field != fieldOptionalRequest {
		d.why, d.invalidValue = whyBadID, id
		return false
	}
	switch d.field {
	case fieldID:
		m.ID = ID(id)
	case fieldPublication:
		m.Publication = ID(id)
	default:
		m.Request = ID(id)
	}
	return true
}

// noteDeepDetails sets d.tooDeep if a message's details exceed MaxDepth, so that they are handled like too deeply nested
// arguments. It does so only for message types whose details can contain another peer's options.
func (d *decoder) noteDeepDetails(m *Message) {
	d.tooDeep = d.why == whyDeep && (m.Type == Event || m.Type == Invocation || m.Type == Result || m.Type == Error)
	if d.tooDeep && m.Type == Error {
		m.URI = ErrInvalidArgument // the real URI follows the details, and was not read
	}
}

// answeredByError reports whether an ERROR can answer a message of type t.
func answeredByError(t MessageType) bool {
	switch t {
	case Subscribe, Unsubscribe, Publish, Register, Unregister, Call, Invocation, Cancel, Interrupt:
		return true
	}
	return false
}

// jsonStart returns the offset of the first value in b. It is 0 except for JSON with leading white space.
func jsonStart(f Format, b []byte) int {
	if f == JSON {
		return jsonSpace(b, 0)
	}
	return 0
}

func orElse(why, otherwise string) string {
	if why != "" {
		return why
	}
	return otherwise
}
