package control

import (
	"encoding/binary"
	"math"
	"unicode/utf8"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Each registration needs an ask, a grant and acks, so these are encoded without reflection. The bytes are those of the
// CBOR library, which also decodes whatever has an unusual form.

// The first octets of CBOR items (RFC 8949, section 3).
const (
	cborUint  = 0 << 5
	cborText  = 3 << 5
	cborArray = 4 << 5
	cborFalse = 0xf4
	cborTrue  = 0xf5
	// cborOneOctet is the first argument that follows the octet. Those of 2, 4 and 8 octets are the next ones.
	cborOneOctet = 24
	cborArgument = 0x1f
)

// The numbers of fields.
const (
	keyFields   = 5
	askFields   = 3
	grantFields = 8
	ackFields   = 1
)

// appendFrequent is Append for the frequent messages. It reports false for any other.
func appendFrequent(b []byte, m Message) ([]byte, bool) {
	switch m := m.(type) {
	case *ask:
		b = append(b, byte(kindAsk), cborArray|askFields)
		b = appendHead(b, cborUint, m.Ask)
		b = appendKey(b, &m.Key)
		return appendHead(b, cborUint, uint64(m.Invoke)), true
	case *grant:
		b = append(b, byte(kindGrant), cborArray|grantFields)
		b = appendHead(b, cborUint, m.Ask)
		b = appendKey(b, &m.Key)
		b = appendBool(b, m.NotOwner)
		b = appendHead(b, cborUint, m.Epoch)
		b = appendHead(b, cborUint, m.Stamp)
		b = appendHead(b, cborUint, uint64(m.Invoke))
		b = appendText(b, m.Error)
		return appendText(b, m.Text), true
	case *ack:
		b = append(b, byte(kindAck), cborArray|ackFields)
		return appendHead(b, cborUint, m.Version), true
	}
	return b, false
}

func appendHead(b []byte, major byte, n uint64) []byte {
	switch {
	case n < cborOneOctet:
		return append(b, major|byte(n))
	case n <= math.MaxUint8:
		return append(b, major|cborOneOctet, byte(n))
	case n <= math.MaxUint16:
		return binary.BigEndian.AppendUint16(append(b, major|(cborOneOctet+1)), uint16(n))
	case n <= math.MaxUint32:
		return binary.BigEndian.AppendUint32(append(b, major|(cborOneOctet+2)), uint32(n))
	}
	return binary.BigEndian.AppendUint64(append(b, major|(cborOneOctet+3)), n)
}

func appendText(b []byte, text string) []byte {
	return append(appendHead(b, cborText, uint64(len(text))), text...)
}

func appendBool(b []byte, value bool) []byte {
	if value {
		return append(b, cborTrue)
	}
	return append(b, cborFalse)
}

func appendKey(b []byte, k *registry.RecordKey) []byte {
	b = append(b, cborArray|keyFields)
	b = appendHead(b, cborUint, uint64(k.Kind))
	b = appendText(b, k.Realm)
	b = appendText(b, k.URI)
	b = appendHead(b, cborUint, uint64(k.Match))
	return appendHead(b, cborUint, uint64(k.Session))
}

// parseFrequent is Parse for the frequent messages in their usual form. It returns nil for anything else.
func parseFrequent(kind MessageKind, body []byte) Message {
	r := cborReader{recordReader{b: body}}
	var m Message
	switch kind {
	case kindAsk:
		r.expect(cborArray | askFields)
		m = &ask{Ask: r.head(cborUint), Key: r.recordKey(), Invoke: registry.Policy(r.small())}
	case kindGrant:
		r.expect(cborArray | grantFields)
		m = &grant{
			Ask: r.head(cborUint), Key: r.recordKey(), NotOwner: r.boolean(), Epoch: r.head(cborUint), Stamp: r.head(cborUint),
			Invoke: registry.Policy(r.small()), Error: r.validText(), Text: r.validText(),
		}
	case kindAck:
		r.expect(cborArray | ackFields)
		m = &ack{Version: r.head(cborUint)}
	default:
	}
	if r.end() != nil {
		return nil
	}
	return m
}

// cborReader decodes what appendFrequent has encoded.
type cborReader struct{ recordReader }

func (r *cborReader) require(holds bool) { r.bad = r.bad || !holds }

func (r *cborReader) expect(octet byte) { r.require(r.octet() == octet) }

// head returns the argument of an item of a major type.
func (r *cborReader) head(major byte) uint64 {
	first := r.octet()
	argument := first & cborArgument
	r.require(first&^cborArgument == major && argument <= cborOneOctet+3)
	if argument < cborOneOctet || r.bad {
		return uint64(argument)
	}
	n := uint64(0)
	for range 1 << (argument - cborOneOctet) {
		n = n<<8 | uint64(r.octet())
	}
	return n
}

func (r *cborReader) small() uint8 {
	n := r.head(cborUint)
	r.require(n <= math.MaxUint8)
	return uint8(n)
}

func (r *cborReader) boolean() bool {
	octet := r.octet()
	r.require(octet == cborTrue || octet == cborFalse)
	return octet == cborTrue
}

func (r *cborReader) validText() string {
	text := r.text(r.head(cborText))
	r.require(utf8.ValidString(text))
	return text
}

func (r *cborReader) recordKey() registry.RecordKey {
	r.expect(cborArray | keyFields)
	return registry.RecordKey{
		Kind: registry.RecordKind(r.small()), Realm: r.validText(), URI: r.validText(), Match: registry.Match(r.small()), Session: wamp.ID(r.head(cborUint)),
	}
}
