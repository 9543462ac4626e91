package calls

import (
	"encoding/binary"
	"math"

	"github.com/cespare/xxhash/v2"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// findKey sets the call's routing key from its arguments if needed, for a procedure that selects callees by key.
func (r *routing) findKey(v *registry.CalleeList) {
	if v.Selection == registry.ByKey && r.skip.Key == 0 {
		r.skip.Key = KeyHash(keyIn(r.payload, v.Key))
	}
}

// keyIn returns the argument that is the key of a call.
func keyIn(p wamp.Payload, from registry.KeySource) wamp.Value {
	if from.Keyword != "" {
		v, _ := wamp.Dict{Format: p.Format, Raw: p.Kwargs}.Get(from.Keyword)
		return v
	}
	args, ok := wamp.Value{Format: p.Format, Raw: p.Args}.Walk()
	var v wamp.Value
	for i := 0; ok && i < from.Argument; i++ {
		v, ok = args.Next()
	}
	return v
}

// KeyHash returns the hash of a key, which is equal in all serializations. A key is a string, a
// number, a boolean or binary data. The hash of any other value is 0. The hash of a key never is.
func KeyHash(v wamp.Value) uint64 {
	if !v.Scalar() {
		return 0
	}
	a, err := v.Any()
	if err != nil {
		return 0
	}
	var d xxhash.Digest
	d.Reset()
	number := func(kind byte, n uint64) { _, _ = d.Write(binary.BigEndian.AppendUint64([]byte{kind}, n)) }
	switch a := a.(type) {
	case string:
		_, _ = d.WriteString("s" + a)
	case []byte:
		_, _ = d.WriteString("b")
		_, _ = d.Write(a)
	case bool:
		if a {
			number('t', 1)
		} else {
			number('t', 0)
		}
	case int64:
		number('i', uint64(a))
	case uint64:
		number('u', a)
	case float64:
		// JavaScript and JSON do not distinguish 1.0 from 1.
		if a == math.Trunc(a) && math.Abs(a) < 1<<53 {
			number('i', uint64(int64(a)))
		} else {
			number('f', math.Float64bits(a))
		}
	default:
		return 0
	}
	return max(1, d.Sum64())
}
