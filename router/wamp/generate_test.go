package wamp

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// valueGenerator writes random values in one serialization, also in forms that this package never writes: with longer
// headers than necessary, repeated keys, needless escapes and white space.
type valueGenerator struct {
	*rand.Rand
	format Format
}

func newValueGenerator(t *testing.T, format Format) valueGenerator {
	return valueGenerator{rand.New(rand.NewPCG(testrun.Seed(t), uint64(format))), format}
}

func (g valueGenerator) oneOf(choices ...string) string { return choices[g.IntN(len(choices))] }

// container appends a list or map that is nested at most depth deep.
func (g valueGenerator) container(dst []byte, depth int) []byte {
	isMap := g.IntN(2) == 0
	n := g.IntN(6)
	if g.IntN(12) == 0 {
		n = 14 + g.IntN(12) // cover 15 and 23, the largest counts that MessagePack and CBOR fit into the first byte
	}
	dst, closing := g.containerHead(dst, isMap, n)
	for i := range n {
		if i > 0 && g.format == JSON {
			dst = append(dst, g.oneOf(",", ",", " ,\n")...)
		}
		if isMap {
			dst = g.key(dst)
		}
		if depth > 1 && g.IntN(4) == 0 {
			dst = g.container(dst, depth-1)
		} else {
			dst = g.scalar(dst)
		}
	}
	return append(dst, closing...)
}

func (g valueGenerator) containerHead(dst []byte, isMap bool, n int) (_ []byte, closing string) {
	k := 0
	if isMap {
		k = 1
	}
	rare := g.IntN(10) == 0
	switch {
	case g.format == JSON:
		return append(dst, "[{"[k]), "]}"[k : k+1]
	case rare && g.format == MessagePack:
		return binary.BigEndian.AppendUint32(append(dst, "\xdd\xdf"[k]), uint32(n)), ""
	case rare:
		return append(dst, "\x9f\xbf"[k]), "\xff" // a CBOR container of indefinite length
	case isMap:
		return g.format.syntax().appendMap(dst, n), ""
	}
	return g.format.syntax().appendArray(dst, n), ""
}

func (g valueGenerator) key(dst []byte) []byte {
	text := g.oneOf("", "a", "b", "1", "id", "eight ch", "eight ch1", "eight ch2", "fifteen letters", "sixteen letters.", "ü")
	switch {
	case g.format == JSON && g.IntN(8) == 0:
		return append(dst, `"`+g.oneOf(`\u0061`, `\u0000AQID`, g.jsonText())+`":`...)
	case g.format == JSON:
		return append(dst, `"`+text+`":`...)
	case g.IntN(40) == 0:
		return g.container(dst, 1)
	case g.IntN(10) == 0:
		return g.scalar(dst)
	}
	return g.binaryString(dst, text)
}

func (g valueGenerator) binaryString(dst []byte, text string) []byte {
	if g.IntN(10) > 0 {
		return g.format.syntax().appendString(dst, text)
	}
	head := map[Format]byte{MessagePack: 0xda, CBOR: 0x79}[g.format]
	return append(binary.BigEndian.AppendUint16(append(dst, head), uint16(len(text))), text...)
}

// rareScalars holds encoded values in hexadecimal: literals, integers that are wider than necessary, and values that JSON lacks.
var rareScalars = map[Format][]string{
	MessagePack: {"c0", "c2", "c3", "01", "cc01", "d001", "d1ffff", "d30000000000000001", "ca3dcccccd", "cb7ff8000000000001", "c402ffff", "d6ff6553f100"},
	CBOR:        {"f4", "f5", "f6", "f7", "01", "1801", "3800", "3bffffffffffffffff", "f93e00", "fbfff0000000000000", "42ffff", "c11a6553f100", "d901028101", "7f6161ff"},
}

func (g valueGenerator) scalar(dst []byte) []byte {
	if g.format == JSON {
		switch g.IntN(6) {
		case 0:
			return append(dst, g.oneOf("true", "false", "null")...)
		case 1:
			data := base64.StdEncoding.EncodeToString([]byte(g.text()))
			return append(dst, `"\u0000`+data+g.oneOf("", "", "", "=", "A", `\n`, `\"`, `AA\/\/`)+`"`...)
		case 2, 3:
			return append(dst, `"`+g.jsonText()+`"`...)
		}
		return append(dst, g.jsonNumber()...)
	}
	switch g.IntN(3) {
	case 0:
		return append(dst, encoded("x:"+g.oneOf(rareScalars[g.format]...))...)
	case 1:
		return g.binaryString(dst, g.text())
	}
	var number item
	number.number(g.jsonNumber())
	return g.format.syntax().appendItem(dst, &number)
}

// jsonNumber returns an integer near a power of two, any double, or up to 21 random digits with or without a point.
func (g valueGenerator) jsonNumber() string {
	sign := g.oneOf("", "-")
	switch g.IntN(5) {
	case 0:
		return sign + strconv.FormatUint(uint64(1)<<g.IntN(64)+g.Uint64N(3)-1, 10)
	case 1:
		return sign + strconv.FormatFloat(g.Float64()*math.Pow10(g.IntN(32)-9), g.oneOf("f", "f", "e")[0], -1, 64)
	}
	digits := make([]byte, 1+g.IntN(21))
	for i := range digits {
		digits[i] = "0000123456789999"[g.IntN(16)]
	}
	point := g.IntN(len(digits) + 1)
	number := sign + strings.TrimLeft(string(digits[:point]), "0")
	if number == sign {
		number += "0"
	}
	if point < len(digits) {
		number += "." + string(digits[point:])
	}
	return number
}

// text returns a string that may need escapes, and may be invalid UTF-8.
func (g valueGenerator) text() string {
	return g.mix("\"", "\\", "/", "\n", "\t", "\b", "\f", "\r", "\x00", "\x1f", "\x7f", "ü", "Ü", "¢", "語", "😀", "\ufffd", "\u2028", "\xff", "\xed\xa0\x80", "\xe8\xaa")
}

// jsonText returns the content of a valid JSON string.
func (g valueGenerator) jsonText() string {
	return g.mix(`\"`, `\\`, `\/`, `\n`, `\t`, `\b`, `\f`, `\r`, `\u0000`, `\u00e4`, `\u8A9E`, `\ufffd`, `\ud83d`, `\uDE00`, `\ud83d\ude00`, `\\u0041`, "ü", "Ü", "¢", "😀", "\x7f")
}

// mix concatenates up to five random parts. Each part is a run of plain ASCII or one of the strings in special.
func (g valueGenerator) mix(special ...string) string {
	const plain = " !#[]abcdefghijklmnop"
	var b strings.Builder
	for range g.IntN(6) {
		b.WriteString(g.oneOf(plain[:g.IntN(len(plain))], g.oneOf(special...)))
	}
	if g.IntN(300) == 0 {
		b.WriteString(strings.Repeat("a", longText))
	}
	return b.String()
}

// damage returns a copy of raw in which one byte is changed, removed or added.
func (g valueGenerator) damage(raw []byte) []byte {
	raw = bytes.Clone(raw)
	i := g.IntN(len(raw))
	other := byte(g.Uint32())
	if g.IntN(2) == 0 {
		other = raw[g.IntN(len(raw))]
	}
	switch g.IntN(3) {
	case 0:
		return slices.Delete(raw, i, i+1)
	case 1:
		return slices.Insert(raw, i, other)
	}
	raw[i] = other
	return raw
}
