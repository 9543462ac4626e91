package wamp

import (
	"math"

	"github.com/wamp-operator/wamp-operator/router/internal/scan"
)

// fromCheckedJSON is converter.value for a list or dictionary in JSON that package scan has accepted, and a binary
// serialization. It needs no checks and no recursion. Uncommon scalars take the general way.
func (c *converter) fromCheckedJSON() {
	type container struct {
		kind                       kind
		start, body, items, entry0 int // keys count as items
	}
	var outer [scan.MaxDepth]container
	var in container
	for b, i, depth := c.b, 0, 0; i < len(b); {
		switch first := b[i]; first {
		case ',', ':', ' ', '\n', '\t', '\r':
			i++
			continue
		case '[', '{':
			outer[depth], in = in, container{kind: kindArray, entry0: len(c.entries)}
			if first == '{' {
				in.kind = kindMap
			}
			in.start, in.body = c.begin(in.kind, 0)
			i, depth = i+1, depth+1
			continue
		case ']', '}':
			if in.kind == kindMap {
				in.items = in.items/2 - c.dropRepeated(in.entry0)
				c.entries = c.entries[:in.entry0]
			}
			c.end(in.kind, in.start, in.body, in.items)
			i, depth, in = i+1, depth-1, outer[depth-1]
		case '"':
			i = c.checkedString(i, in.kind == kindMap && in.items&1 == 0)
		case 't':
			i, c.dst = i+len("true"), c.out.appendBool(c.dst, true)
		case 'f':
			i, c.dst = i+len("false"), c.out.appendBool(c.dst, false)
		default:
			i = c.checkedNumberOrNull(i)
		}
		in.items++
	}
}

func (c *converter) checkedString(i int, key bool) (next int) {
	start := len(c.dst)
	next, escaped, _ := jsonString(c.b, i)
	switch {
	case !escaped:
		c.dst = c.out.appendString(c.dst, alias(c.b[i+1:next-1]))
	case key:
		_, _ = c.key(i, 0)
	default:
		_, _ = c.value(i, 0)
	}
	if key {
		c.entries = append(c.entries, entry{start: start, keyEnd: len(c.dst)})
	}
	return next
}

// exactDigits is how many digits a double always holds. So does the power of ten that they are divided by, and the
// quotient is then rounded correctly.
const exactDigits = 15

func (c *converter) checkedNumberOrNull(start int) (next int) {
	b, digits, point := c.b, uint64(0), 0
	for next = start; b[next]-'0' < 10 || b[next] == '.'; next++ {
		if b[next] == '.' {
			point = next
		} else {
			digits = 10*digits + uint64(b[next]-'0')
		}
	}
	switch {
	case next == start || next-start > exactDigits || b[next]|0x20 == 'e':
		next, _ = c.value(start, 0)
	case point == 0:
		c.dst = c.out.appendUint(c.dst, digits)
	default:
		c.it.float(float64(digits) / math.Pow10(next-point-1))
		c.dst = c.out.appendItem(c.dst, &c.it)
	}
	return next
}
