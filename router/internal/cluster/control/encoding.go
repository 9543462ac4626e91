package control

import (
	"encoding/binary"
	"errors"
	"slices"

	"github.com/fxamacker/cbor/v2"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Registry records are sent between routers in a compact binary format instead of CBOR, since 100,000 records must reach a
// new router within a fraction of a second. Numbers are unsigned varints. Strings follow their length.
//
//	change:  from, to, number of records, records, number of keys, keys
//	list:    version, number of records, records
//	record:  key, stamp, invoke, flags, public id if invoke has hasPublicID, detail; that of a callee is empty, or EjectedUntil and the standing
//	key:     kind and match in one octet, session, realm, URI
//	realm:   0 if it is that of the previous key, else its length plus one, and the string

// The minimum encoded sizes of a key and a record, in bytes.
const (
	minKeySize    = 4
	minRecordSize = minKeySize + 4
)

// usualRecordOverhead is the encoded size of a registration without its URI and detail, in bytes. It allows eight bytes each
// for the session and the stamp.
const usualRecordOverhead = minRecordSize + 2*8

// hasPublicID is set in the encoded policy byte of a record if the registration ID that clients see follows.
const hasPublicID = 0x80

// ejectedAsUnavailable is the wire flag for a callee that was ejected for timeouts or unavailability, not only for the
// application errors listed in outlierDetection.errors. It shares a varint with the ejection's end time, which has the lower
// 32 bits.
const ejectedAsUnavailable = 1 << 32

var errMalformedList = errors.New("list is cut short or has values that do not exist")

// encode encodes the change once for all receivers.
func (c *RecordsChange) encode() {
	if c.encoded != nil {
		return
	}
	b := make([]byte, 0, 24+64*len(c.Add)+64*len(c.Remove))
	b = binary.AppendUvarint(binary.AppendUvarint(b, c.From), c.To)
	var w recordWriter
	b = w.records(b, c.Add)
	b = binary.AppendUvarint(b, uint64(len(c.Remove)))
	for i := range c.Remove {
		b = w.key(b, &c.Remove[i])
	}
	c.encoded = b
}

func (l *WholeList) append(b []byte) []byte {
	// Growing step by step would leave several times the list's size as garbage.
	size := 0
	for i := range l.Records {
		size += usualRecordOverhead + len(l.Records[i].Key.URI) + len(l.Records[i].Detail)
	}
	b = slices.Grow(b, size)
	var w recordWriter
	return w.records(binary.AppendUvarint(b, l.Version), l.Records)
}

// recordWriter encodes records. It omits the realm of a key if the previous key had the same one.
type recordWriter struct{ realm string }

func (w *recordWriter) records(b []byte, entries []registry.Record) []byte {
	b = binary.AppendUvarint(b, uint64(len(entries)))
	for i := range entries {
		e := &entries[i]
		b = w.key(b, &e.Key)
		b = binary.AppendUvarint(b, e.Stamp)
		if e.PublicID == 0 {
			b = append(b, byte(e.Invoke), byte(e.Flags))
		} else {
			b = append(b, byte(e.Invoke)|hasPublicID, byte(e.Flags))
			b = binary.AppendUvarint(b, uint64(e.PublicID))
		}
		detail := string(e.Detail)
		if e.EjectedUntil != 0 || detail != "" && e.Key.Kind == registry.RegistrationRecord {
			ejection := uint64(e.EjectedUntil)
			if e.EjectedAsUnavailable {
				ejection |= ejectedAsUnavailable
			}
			detail = string(binary.AppendUvarint(nil, ejection)) + detail
		}
		b = append(binary.AppendUvarint(b, uint64(len(detail))), detail...)
	}
	return b
}

func (w *recordWriter) key(b []byte, k *registry.RecordKey) []byte {
	b = append(b, byte(k.Kind)<<4|byte(k.Match))
	b = binary.AppendUvarint(b, uint64(k.Session))
	if k.Realm == w.realm {
		b = append(b, 0)
	} else {
		b = append(binary.AppendUvarint(b, uint64(len(k.Realm))+1), k.Realm...)
		w.realm = k.Realm
	}
	return append(binary.AppendUvarint(b, uint64(len(k.URI))), k.URI...)
}

func parseRecordsChange(b []byte) (*RecordsChange, error) {
	r := recordReader{b: b}
	d := &RecordsChange{From: r.number(), To: r.number(), Add: r.records()}
	if n := r.count(minKeySize); n > 0 {
		d.Remove = make([]registry.RecordKey, n)
		for i := range d.Remove {
			r.key(&d.Remove[i])
		}
	}
	return d, r.end()
}

// ParseWholeList decodes a whole list, whether gossip or a link has carried it.
func ParseWholeList(b []byte) (*WholeList, error) {
	r := recordReader{b: b}
	f := &WholeList{Version: r.number(), Records: r.records()}
	return f, r.end()
}

// recordReader decodes the output of recordWriter. After an error it returns zero values.
type recordReader struct {
	b         []byte
	realm     string
	malformed bool
}

func (r *recordReader) end() error {
	if r.malformed || len(r.b) > 0 {
		return errMalformedList
	}
	return nil
}

func (r *recordReader) number() uint64 {
	v, n := binary.Uvarint(r.b)
	if n <= 0 {
		r.malformed, r.b = true, nil
		return 0
	}
	r.b = r.b[n:]
	return v
}

func (r *recordReader) octet() byte {
	if len(r.b) == 0 {
		r.malformed = true
		return 0
	}
	v := r.b[0]
	r.b = r.b[1:]
	return v
}

// count reads the length of an array, and fails if the remaining input cannot hold that many elements of minSize bytes.
func (r *recordReader) count(minSize int) int {
	n := r.number()
	if n > uint64(len(r.b)/minSize) {
		r.malformed, r.b = true, nil
		return 0
	}
	return int(n)
}

func (r *recordReader) text(n uint64) string {
	if n > uint64(len(r.b)) {
		r.malformed, r.b = true, nil
		return ""
	}
	s := string(r.b[:n])
	r.b = r.b[n:]
	return s
}

func (r *recordReader) records() []registry.Record {
	n := r.count(minRecordSize)
	if n == 0 {
		return nil
	}
	entries := make([]registry.Record, n)
	for i := range entries {
		e := &entries[i]
		r.key(&e.Key)
		e.Stamp = r.number()
		e.Invoke, e.Flags = registry.Policy(r.octet()), registry.RegistrationFlags(r.octet())
		if e.Invoke&hasPublicID != 0 {
			e.Invoke &^= hasPublicID
			e.PublicID = wamp.ID(r.number())
		}
		detail := r.text(r.number())
		if e.Key.Kind == registry.RegistrationRecord {
			until, n := binary.Uvarint([]byte(detail))
			e.EjectedUntil = uint32(until)
			e.EjectedAsUnavailable = e.EjectedUntil != 0 && until&ejectedAsUnavailable != 0
			if n > 0 {
				e.Detail = cbor.ByteString(detail[n:])
			}
		} else {
			e.Detail = cbor.ByteString(detail)
		}
		r.malformed = r.malformed || e.Invoke > registry.Last
	}
	return entries
}

func (r *recordReader) key(k *registry.RecordKey) {
	kindAndMatch := r.octet()
	k.Kind, k.Match = registry.RecordKind(kindAndMatch>>4), wamp.Match(kindAndMatch&15)
	k.Session = wamp.ID(r.number())
	if n := r.number(); n > 0 {
		r.realm = r.text(n - 1)
	}
	k.Realm = r.realm
	k.URI = r.text(r.number())
	r.malformed = r.malformed || k.Kind > registry.TestamentRecord || k.Match > wamp.Wildcard
}
