package wamp

import (
	"bytes"
	"fmt"
	"math"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/router/wamp/internal/scan"
)

// transcodePermits limits how many large values are transcoded at once.
var transcodePermits budget.Semaphore

// transcode converts the encoded value raw from one serialization to another.
func transcode(to, from Format, raw []byte) ([]byte, error) {
	return transcodeWithin(to, from, raw, math.MaxInt)
}

// transcodeWithin is transcode with a limit on the size of the result.
func transcodeWithin(to, from Format, raw []byte, limit int) ([]byte, error) {
	defer transcodePermits.Take(len(raw))()
	c := newConverter(to, from, raw)
	if c == nil {
		return nil, fmt.Errorf("%w: no serialization %d or %d", ErrUnrepresentable, from, to)
	}
	if from == JSON && to != JSON && len(raw) > 0 && (raw[0] == '[' || raw[0] == '{') && scan.JSON(raw, 0) == len(raw) {
		c.fromCheckedJSON() // the limit can be checked afterwards: the output is at most 2.25 times the input
		if len(c.dst) > limit {
			return nil, ErrTooLarge
		}
		return c.dst, nil
	}
	c.limit = limit
	var next int
	var why string
	if from != JSON && from != to {
		c.dst, next, why = c.fromBinary(c.dst, 0, 1, MaxDepth)
	} else {
		next, why = c.value(jsonStart(from, raw), MaxDepth)
	}
	return c.result(next, why)
}

// result returns the output or the error of a conversion that stopped at the input offset next.
func (c *converter) result(next int, why string) ([]byte, error) {
	if why == "" && c.in.end(c.b, next) != len(c.b) {
		why = whyTrailingData
	}
	if why == whyBeyondLimit || len(c.dst) > c.limit {
		return nil, ErrTooLarge
	}
	if why != "" {
		return nil, fmt.Errorf("%w: %s to %s: at byte %d: %s", ErrUnrepresentable, c.from, c.to, next, why)
	}
	return c.dst, nil
}

const whyTrailingData = "something follows the value"

// converter transcodes a value from one serialization to another, in one pass over the bytes. It also accepts some values
// that fail Decode's validation, and so can repair them; see repair.go.
type converter struct {
	in, out      syntax
	from, to     Format
	heads        *headTable  // the table of from; newConverter sets it for the fast paths
	forms        *shortForms // the forms of to; likewise
	b, dst       []byte
	limit        int     // the maximum of len(dst)
	checkAt      int     // the output size at which the limit is checked next
	entries      []entry // the entries of all unfinished maps, the innermost map last
	it           item
	scratch      [9]byte // buffer for the header of a list or map
	firstEntries [8]entry
	inKey        bool // true while converting a map key that is itself a list or map
}

// entry holds the offsets, in the converter's output, of the start of a map entry and of the end of its key.
type entry struct{ start, keyEnd uint32 }

func newConverter(to, from Format, b []byte) *converter {
	c := &converter{in: from.syntax(), out: to.syntax(), from: from, to: to, b: b, limit: math.MaxInt}
	if c.in == nil || c.out == nil {
		return nil
	}
	c.heads = &headTables[from]
	c.forms = &shortFormsOf[to]
	c.entries = c.firstEntries[:0]
	c.dst = make([]byte, 0, len(b)+len(b)/8+16)
	return c
}

func (c *converter) value(i, depth int) (next int, why string) {
	if len(c.dst) > c.checkAt && !c.checkpoint() {
		return i, whyBeyondLimit
	}
	switch c.in.kindAt(c.b, i) {
	case kindArray:
		return c.list(i, depth)
	case kindMap:
		return c.dict(i, depth)
	}
	next, why = c.in.scalar(c.b, i, &c.it)
	switch {
	case why != "":
		return next, why
	case c.it.kind == itemUnknownTag:
		if depth <= 0 {
			return i, whyDeep
		}
		if c.from == c.to {
			c.dst = append(c.dst, c.b[i:next]...)
		}
		return c.value(next, depth-1)
	case c.from == c.to && !c.it.repaired:
		c.dst = append(c.dst, c.b[i:next]...)
	case c.exceedsLimit(c.it.s):
		return i, whyBeyondLimit
	default:
		c.dst = c.out.appendItem(c.dst, &c.it)
	}
	return next, ""
}

func (c *converter) list(i, depth int) (next int, why string) {
	if depth <= 0 {
		return i, whyDeep
	}
	i, state, why := c.in.enter(c.b, i, kindArray)
	start, body := c.begin(kindArray, state)
	for n := 0; why == ""; n++ {
		var more bool
		if i, state, more, why = c.in.step(c.b, i, state); !more || why != "" {
			c.end(kindArray, start, body, n)
			break
		}
		if n > 0 && c.to == JSON {
			c.dst = append(c.dst, ',')
		}
		i, why = c.value(i, depth-1)
	}
	return i, why
}

func (c *converter) dict(i, depth int) (next int, why string) {
	if depth <= 0 {
		return i, whyDeep
	}
	i, state, why := c.in.enter(c.b, i, kindMap)
	start, body := c.begin(kindMap, state)
	first := len(c.entries)
	dedupAt := earlyDedupEntries
	for n := 0; why == ""; n++ {
		var more bool
		if i, state, more, why = c.in.step(c.b, i, state); !more || why != "" {
			c.end(kindMap, start, body, n-c.dropRepeated(first))
			break
		}
		if n == dedupAt {
			n -= c.dropRepeated(first)
			dedupAt = max(earlyDedupEntries, 2*n)
		}
		if n > 0 && c.to == JSON {
			c.dst = append(c.dst, ',')
		}
		at := len(c.dst)
		if i, why = c.key(i, depth); why != "" {
			break
		}
		c.entries = append(c.entries, entry{start: uint32(at), keyEnd: uint32(len(c.dst))})
		if c.to == JSON {
			c.dst = append(c.dst, ':')
		}
		if i, why = c.in.toValue(c.b, i); why == "" {
			i, why = c.value(i, depth-1)
		}
	}
	c.entries = c.entries[:first]
	return i, why
}

// key converts a map key to a string, because JSON has no other keys, and many clients accept no others in MessagePack and
// CBOR. If input and output have the same serialization, only the keys of the outermost map are converted. depth is the
// nesting that is still allowed.
func (c *converter) key(i, depth int) (next int, why string) {
	switch {
	case c.from == JSON:
		key, next, why := c.in.str(c.b, i)
		if why == whyNotStr {
			why = whyKey
		}
		c.dst = c.out.appendString(c.dst, key)
		return next, why
	case c.from == c.to && depth < MaxDepth:
		return c.value(i, depth-1)
	}
	return c.textKey(i, depth)
}

// textKey writes a key of MessagePack or CBOR as text, without its tags.
func (c *converter) textKey(i, depth int) (next int, why string) {
	if k := c.in.kindAt(c.b, i); k == kindArray || k == kindMap {
		return c.compositeKey(i, depth)
	}
	next, why = c.in.scalar(c.b, i, &c.it)
	if why == "" && c.it.kind == itemUnknownTag {
		if depth <= 0 {
			return i, whyDeep
		}
		return c.textKey(next, depth-1)
	}
	if why == "" && c.exceedsLimit(c.it.s) {
		return i, whyBeyondLimit
	}
	if why == "" {
		c.dst = c.out.appendString(c.dst, c.it.key())
	}
	return next, why
}

// compositeKey converts a map key that is itself a list or map to a string that contains its JSON. A composite key nested in
// such a key is encoded as binary data instead, because each level of JSON would double the escapes.
func (c *converter) compositeKey(i, depth int) (next int, why string) {
	k := converter{in: c.in, out: JSON.syntax(), from: c.from, to: JSON, b: c.b, limit: c.limit - len(c.dst), inKey: true}
	if c.inKey {
		k.out, k.to = c.in, c.from
	}
	if next, why = k.value(i, depth-1); why != "" {
		return next, why
	}
	text := unsafeString(k.dst)
	if c.inKey {
		text = binaryText(text)
	}
	c.dst = c.out.appendString(c.dst, text)
	return next, ""
}

// begin writes a provisional header for a list or map, which converter.end corrects if necessary. If the input declares its
// number of elements, the argument state holds that number. It returns the output offsets of the header and of the first
// element.
func (c *converter) begin(k kind, state int) (start, body int) {
	if c.from == JSON || state < 0 {
		state = 0
	}
	start = len(c.dst)
	c.dst = c.head(c.dst, k, state)
	return start, len(c.dst)
}

func (c *converter) head(dst []byte, k kind, n int) []byte {
	if k == kindMap {
		return c.out.appendMap(dst, n)
	}
	return c.out.appendArray(dst, n)
}

// end completes a list or map of n elements. start and body are the output offsets of its header and of its first element.
func (c *converter) end(k kind, start, body, n int) {
	if c.to == JSON {
		c.dst = append(c.dst, "]}"[k-kindArray])
		return
	}
	head := c.head(c.scratch[:0], k, n)
	if longer := len(head) - (body - start); longer != 0 {
		size := len(c.dst)
		if longer > 0 {
			c.dst = append(c.dst, head[:longer]...)
		}
		copy(c.dst[start+len(head):], c.dst[body:size])
		c.dst = c.dst[:size+longer]
	}
	copy(c.dst[start:], head)
}

// maxPairwiseEntries is the size of a map up to which duplicate keys are found by comparing all pairs. Larger maps use a hash table.
const maxPairwiseEntries = 16

// dropRepeated removes duplicate keys from the map at the end of the output, and returns how many entries it removed. The
// last occurrence wins, as in JSON parsers. first is the index of the map's first entry in c.entries.
func (c *converter) dropRepeated(first int) (dropped int) {
	all := c.entries[first:]
	if len(all) <= maxPairwiseEntries {
		for i := range all {
			for j := i + 1; j < len(all); j++ {
				if bytes.Equal(c.keyOf(all[i]), c.keyOf(all[j])) {
					all[i].keyEnd = 0
					dropped++
					break
				}
			}
		}
	} else {
		dropped = c.markRepeated(all)
	}
	if dropped > 0 {
		c.compact(all)
		c.entries = c.entries[:len(c.entries)-dropped]
	}
	return dropped
}

func (c *converter) keyOf(e entry) []byte { return c.dst[e.start:e.keyEnd] }

// compact removes the map entries that are marked as duplicates (keyEnd is 0), both from the output and from the given
// slice.
func (c *converter) compact(all []entry) {
	comma := 0
	if c.to == JSON {
		comma = 1
	}
	begin := int(all[0].start)
	to := begin
	kept := 0
	for i, e := range all {
		end := len(c.dst)
		if i+1 < len(all) {
			end = int(all[i+1].start) - comma
		}
		if e.keyEnd == 0 {
			continue
		}
		if to > begin && comma > 0 {
			c.dst[to] = ','
			to++
		}
		all[kept] = entry{start: uint32(to), keyEnd: uint32(to) + e.keyEnd - e.start}
		kept++
		to += copy(c.dst[to:], c.dst[e.start:end])
	}
	c.dst = c.dst[:to]
}
