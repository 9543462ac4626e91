package wamp

import (
	"bytes"
	"errors"
	"fmt"
	"hash/maphash"
	"math/bits"
	"runtime"

	"github.com/wamp-operator/wamp-operator/internal/budget"
)

// ErrTooLarge is wrapped by the error of a conversion whose result would exceed its limit.
var ErrTooLarge = errors.New("the converted value is larger than its receiver accepts")

const whyBeyondLimit = "the result exceeds the limit"

// InWithin is [Payload.In] with a limit on the size of the result. A value can grow to six times its size, so the
// conversion stops at the limit, with an error that wraps [ErrTooLarge]. A payload that is in f already is
// returned whatever its size.
func (p Payload) InWithin(f Format, limit int) (Payload, error) {
	if p.Format == f || p.Empty() {
		p.Format = f
		return p, nil
	}
	q := Payload{Format: f}
	var err error
	if p.Args != nil {
		if q.Args, err = transcodeWithin(f, p.Format, p.Args, limit); err != nil {
			return Payload{}, fmt.Errorf("arguments: %w", err)
		}
	}
	if p.Kwargs != nil {
		if q.Kwargs, err = transcodeWithin(f, p.Format, p.Kwargs, limit-len(q.Args)); err != nil {
			return Payload{}, fmt.Errorf("keyword arguments: %w", err)
		}
	}
	return q, nil
}

// InWithin is [Dict.In] with a limit on the size of the result; see [Payload.InWithin].
func (d Dict) InWithin(f Format, limit int) (Dict, error) {
	if d.Format == f || len(d.Raw) == 0 {
		return d.In(f)
	}
	raw, err := transcodeWithin(f, d.Format, d.Raw, limit)
	if err != nil {
		return Dict{}, fmt.Errorf("details: %w", err)
	}
	return Dict{Format: f, Raw: raw}, nil
}

// checkpointInterval is how many bytes a conversion writes before it again checks its size limit and yields the processor.
const checkpointInterval = 64 << 10

// checkpoint reports whether the output is within its size limit. In a long conversion it also yields the processor, and
// grows the output buffer by enough for checkpointInterval more bytes. A plain append would grow it with one copy of
// megabytes, which cannot be preempted and so stalls the whole process when a garbage collection begins.
func (c *converter) checkpoint() bool {
	size := len(c.dst)
	if size > c.limit {
		return false
	}
	c.checkAt = min(size+checkpointInterval, c.limit)
	if size < checkpointInterval {
		return true
	}
	runtime.Gosched()
	c.reserve(2 * checkpointInterval)
	return true
}

// reserve makes room for n more bytes in dst.
func (c *converter) reserve(n int) {
	size := len(c.dst)
	if cap(c.dst)-size < n {
		c.dst = budget.Resize(c.dst, min(size+size/2, max(size, c.limit))+n)[:size]
	}
}

// longText is the smallest length at which a string is checked against the size limit before it is written.
const longText = 1 << 10

// exceedsLimit reports whether writing text would make the output exceed c.limit. It allows for escapes if the output is JSON.
func (c *converter) exceedsLimit(text string) bool {
	if len(text) < longText {
		return false
	}
	size := len(c.dst) + len(text)
	if c.to == JSON && c.it.kind != itemBytes && len(text) > (c.limit-len(c.dst))/len(`\u0000`) {
		for i := range len(text) {
			switch b := text[i]; {
			case b == '"' || b == '\\' || b == '\b' || b == '\f' || b == '\n' || b == '\r' || b == '\t':
				size++
			case b < ' ':
				size += len(`\u0000`) - 1
			}
		}
	}
	return size > c.limit
}

// earlyDedupEntries is the size of a map at which the converter removes duplicate keys without waiting for the map's end, so that
// they use no memory. It does so again whenever the size has doubled.
const earlyDedupEntries = 1 << 12

// markRepeated sets keyEnd to 0 in each entry whose key occurs again later, and returns the number of such entries. It uses
// a hash table of indexes, since a Go map of millions of short keys needs many times the size of the message.
func (c *converter) markRepeated(all []entry) (repeated int) {
	seed := maphash.MakeSeed()
	table := make([]uint32, 1<<bits.Len(uint(len(all)+len(all)/4))) // each element is an index into all plus one, or 0 if free
	mask := uint64(len(table) - 1)
	for i, e := range all {
		key := c.keyOf(e)
		at := maphash.Bytes(seed, key) & mask
		for table[at] != 0 && !bytes.Equal(c.keyOf(all[table[at]-1]), key) {
			at = (at + 1) & mask
		}
		if table[at] != 0 {
			all[table[at]-1].keyEnd = 0
			repeated++
		}
		table[at] = uint32(i + 1)
	}
	return repeated
}
