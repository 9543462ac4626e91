package contract

import (
	"encoding/hex"
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
)

// tree describes a value without using the serializations under test. programs/values* build their language's value from a tree, and
// describe each value that arrives as one.
type tree struct {
	// Kind is null, bool, int, float, text, bytes, list or map. A sender also gets record, which is a struct or an instance of a class
	// and arrives as a map, and opaque, which is a type that its language cannot send.
	Kind string `json:"kind"`
	// Text holds a scalar. Bytes are in hex.
	Text string `json:"text"`
	// Keys has the key of each item of a map or record.
	Keys  []string `json:"keys"`
	Items []tree   `json:"items"`
}

func (v tree) String() string {
	if v.Items == nil {
		return fmt.Sprintf("%s %.60q", v.Kind, v.Text)
	}
	return fmt.Sprintf("%s %q %v", v.Kind, v.Keys, v.Items)
}

// number returns the exact value of an integer or a finite float, or else nil.
func (v tree) number() *big.Rat {
	switch v.Kind {
	case "int":
		n, _ := new(big.Rat).SetString(v.Text)
		return n
	case "float":
		return new(big.Rat).SetFloat64(v.float())
	}
	return nil
}

func (v tree) float() float64 {
	f, err := strconv.ParseFloat(v.Text, 64)
	if err != nil {
		return math.NaN()
	}
	return f
}

// sample is a value to send.
type sample struct {
	value tree
	// refusable is true if a part of the value may make the request fail, and place is then the path to that part.
	refusable bool
	place     string
	// origin identifies the sample in failure messages, so that it can be reproduced.
	origin string
}

func scalars(kind string, texts ...string) []tree {
	var trees []tree
	for _, text := range texts {
		trees = append(trees, tree{Kind: kind, Text: text})
	}
	return trees
}

// edgeValues are the values at the limits of a language or serialization, and those that look like another type.
var edgeValues = slices.Concat(
	scalars("null", ""),
	scalars("bool", "true", "false"),
	scalars("int", "0", "-1", "4294967296", "9007199254740991", "9007199254740992", "9007199254740993", "-9007199254740993",
		"1234567890123456789", "1234567890123456800", "9223372036854775807", "9223372036854775808", "-9223372036854775808",
		"-9223372036854775809", "18446744073709551615", "18446744073709551616", "100000000000000000000000",
		"123456789012345678901234567890", strings.Repeat("7", 400)),
	scalars("float", "0.1", "-1.5", "1", "-0", "1e-7", "5e-324", "1e15", "1152921504606846976", "1e20", "1e21", "1.7976931348623157e308"),
	scalars("text", "", "grüße 🙂", "1234567890123456789", "NaN", `{"a":[1]}`, "\"\\\n\u2028", "AQI=", "a\x00", "\x00 no base64", "\x00AQI="),
	scalars("bytes", "", "00", "25504446", "ff00fe80"),
	[]tree{{Kind: "list"}, {Kind: "map"}},
)

// refusableValues are those that JSON or a language lacks.
var refusableValues = slices.Concat(
	scalars("float", "NaN", "Infinity", "-Infinity"),
	scalars("int", strings.Repeat("7", maxDigits+1)),
	scalars("opaque", ""),
)

var (
	mapKeys    = []string{"", "a", "1", "two words", "ключ", "__proto__", "constructor", "toJSON", "then"}
	recordKeys = []string{"id", "data", "price"}
)

// fixedSamples returns each edge value and refusable value, alone and as the field of a record.
func fixedSamples() []sample {
	var samples []sample
	for i, value := range slices.Concat(edgeValues, refusableValues) {
		alone := sample{value: value, refusable: i >= len(edgeValues), origin: "a fixed value"}
		field := alone
		field.value = tree{Kind: "record", Keys: []string{"id"}, Items: []tree{value}}
		field.place = ".id"
		samples = append(samples, alone, field)
	}
	return samples
}

// drawSample returns a random value. One in four has a refusable part.
func drawSample(r *rand.Rand) sample {
	if r.IntN(4) > 0 {
		return sample{value: drawTree(r, 3)}
	}
	s := sample{value: refusableValues[r.IntN(len(refusableValues))], refusable: true}
	for range 1 + r.IntN(3) {
		items := []tree{drawTree(r, 1), s.value}
		switch r.IntN(3) {
		case 0:
			s.value = tree{Kind: "list", Items: items}
			s.place = "[1]" + s.place
		case 1:
			s.value = tree{Kind: "map", Keys: []string{"a", "two words"}, Items: items}
			s.place = `["two words"]` + s.place
		default:
			s.value = tree{Kind: "record", Keys: []string{"id", "price"}, Items: items}
			s.place = ".price" + s.place
		}
	}
	return s
}

// drawTree returns a random value that every language can send, nested at most depth levels deep.
func drawTree(r *rand.Rand, depth int) tree {
	if depth == 0 || r.IntN(4) == 0 {
		return drawScalar(r)
	}
	container := tree{Kind: []string{"list", "map", "record"}[r.IntN(3)]}
	keys := mapKeys
	if container.Kind == "record" {
		keys = recordKeys
	}
	for _, i := range r.Perm(len(keys))[:1+r.IntN(3)] {
		container.Items = append(container.Items, drawTree(r, depth-1))
		if container.Kind != "list" {
			container.Keys = append(container.Keys, keys[i])
		}
	}
	return container
}

func drawScalar(r *rand.Rand) tree {
	switch r.IntN(6) {
	case 0:
		n := new(big.Int).SetUint64(r.Uint64() >> r.IntN(16))
		n.Lsh(n, []uint{0, 0, 10, 70}[r.IntN(4)])
		if r.IntN(2) == 0 {
			n.Neg(n)
		}
		return tree{Kind: "int", Text: n.String()}
	case 1:
		exponent := []int{r.IntN(80), r.IntN(2000) - 1000}[r.IntN(2)]
		return tree{Kind: "float", Text: strconv.FormatFloat(math.Ldexp(r.Float64()-0.5, exponent), 'e', -1, 64)}
	case 2:
		data := make([]byte, r.IntN(40))
		for i := range data {
			data[i] = byte(r.Uint32())
		}
		return tree{Kind: "bytes", Text: hex.EncodeToString(data)}
	}
	return edgeValues[r.IntN(len(edgeValues))]
}
