package wamp

// Some encoders write values that their serialization does not allow. Decode does not refuse such a message, which would end
// the session, but repairs the part that fails validation.

// repairable reports whether the current error can be repaired: NaN or Infinity in JSON, and invalid UTF-8 or a non-string
// key in the binary serializations.
func (d *decoder) repairable() bool {
	if d.format != JSON {
		return d.why == whyUTF8 || d.why == whyKey
	}
	if d.why != whyInvalid || d.at >= len(d.b) {
		return false
	}
	_, n := pythonNumber(d.b[d.at:])
	return n > 0
}

// repairFormat returns the serialization of a repaired part of the message. JSON becomes CBOR, because JSON cannot encode
// NaN or Infinity.
func (d *decoder) repairFormat() Format {
	if d.format == JSON {
		return CBOR
	}
	return d.format
}

// repairPayload reads Arguments and ArgumentsKw again after they have failed validation, and converts invalid values that
// common encoders write, such as NaN in JSON. It reports whether it succeeded. The last two arguments are the decoder's
// offset and iteration state at the start of Arguments.
func (d *decoder) repairPayload(m *Message, more *bool, at, state int) bool {
	if !d.repairable() {
		return false
	}
	fault := *d
	d.at, d.state, d.why = at, state, ""
	p := Payload{Format: d.repairFormat()}
	if p.Args, *more = d.repairPart(kindArray); *more {
		p.Kwargs, *more = d.repairPart(kindMap)
	}
	if d.why != "" {
		if d.why != whyDeep {
			d.at, d.why = fault.at, fault.why
		}
		return false
	}
	m.Payload = p
	return true
}

// repairPart returns a copy of the list or dictionary at the decoder's offset, in which invalid values such as NaN in JSON
// are converted to valid ones. more is true if the message has a further element.
func (d *decoder) repairPart(k kind) (raw []byte, more bool) {
	switch d.kindAt(d.b, d.at) {
	case kindNull:
		d.at, d.why = d.skip(d.b, d.at, 0)
	case k:
		raw = d.repair()
	default:
		d.why = whyInvalid
	}
	if d.why != "" {
		return nil, false
	}
	return raw, d.more()
}

// repair returns a copy of the value at offset d.at, in which invalid parts such as NaN in JSON are converted to valid ones.
// It advances past that value.
func (d *decoder) repair() []byte {
	defer transcodePermits.Take(len(d.b) - d.at)()
	c := newConverter(d.repairFormat(), d.format, d.b[d.at:])
	next, why := c.value(0, MaxDepth)
	d.at, d.why = d.at+next, why
	return c.dst
}

// repairDict reads the options or details at the given offset again after they have failed validation, and converts invalid
// values such as NaN in JSON. It reports whether it succeeded. The keys must be strings, since the router reads them.
func (d *decoder) repairDict(m *Message, start int) bool {
	if d.why == whyKey || !d.repairable() || d.kindAt(d.b, start) != kindMap {
		return false
	}
	fault := *d
	d.at = start
	raw := d.repair()
	if d.why != "" {
		d.at, d.why = fault.at, fault.why
		return false
	}
	m.Dict = Dict{Format: d.repairFormat(), Raw: raw}
	return true
}
