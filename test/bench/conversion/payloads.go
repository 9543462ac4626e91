package main

import (
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// payload is a list with one argument, in each serialization.
type payload struct {
	name    string
	encoded map[wamp.Format][]byte
}

// newPayloads returns payloads that have about size bytes in JSON. They are the same in each run.
func newPayloads(size int) ([]payload, error) {
	r := rand.New(rand.NewPCG(1, 2))
	record := func() string {
		return fmt.Sprintf(`{"id":%d,"name":"pump %d","ok":%t,"temp":%.2f,"tags":["hall","east"],"at":%d}`,
			r.IntN(100_000), r.IntN(20), r.IntN(8) > 0, 40*r.Float64(), 1766637600+r.IntN(86_400))
	}
	decimal := func() string { return fmt.Sprintf("%.2f", 1000*r.Float64()) }
	double := func() string { return strconv.FormatFloat(1000*r.NormFloat64(), 'g', 17, 64) }
	integer := func() string {
		smallest := []int{10, 100, 1000, 10_000, 100_000, 1_000_000}[r.IntN(6)]
		return strconv.Itoa(smallest + r.IntN(9*smallest))
	}
	// With this word list, a line has twelve words on average, and every 24th word is quoted.
	english := strings.Fields(`the pump in hall seven was stopped after its temperature rose and nobody could say why ` +
		`it had happened again \"urgent\" today.\n checked.\n`)
	foreign := strings.Fields("Größe Straße température насос остановлен 温度 ポンプ 停止しました αντλία 😀")
	wordOf := func(words []string) func() string {
		return func() string { return words[r.IntN(len(words))] }
	}
	data := make([]byte, size/4*3)
	for i := range data {
		data[i] = byte(r.Uint32())
	}

	var payloads []payload
	for _, argument := range []struct{ name, json string }{
		{"records", "[" + fill(size, ",", record) + "]"},
		{"numbers with two decimals", "[" + fill(size, ",", decimal) + "]"},
		{"doubles with 17 digits", "[" + fill(size, ",", double) + "]"},
		{"integers of 2 to 7 digits", "[" + fill(size, ",", integer) + "]"},
		{"text with line breaks and quotes", `"` + fill(size, " ", wordOf(english)) + `"`},
		{"non-ASCII text", `"` + fill(size, " ", wordOf(foreign)) + `"`},
		{"binary data", `"\u0000` + base64.StdEncoding.EncodeToString(data) + `"`},
	} {
		p := payload{name: argument.name, encoded: map[wamp.Format][]byte{}}
		for _, format := range wamp.Formats {
			converted, err := wamp.Payload{Format: wamp.JSON, Args: []byte("[" + argument.json + "]")}.In(format)
			if err != nil {
				return nil, fmt.Errorf("encoding %s: %w", p.name, err)
			}
			p.encoded[format] = converted.Args
		}
		payloads = append(payloads, p)
	}
	return payloads, nil
}

// fill joins parts until they have at least size bytes.
func fill(size int, separator string, part func() string) string {
	var b strings.Builder
	b.WriteString(part())
	for b.Len() < size {
		b.WriteString(separator)
		b.WriteString(part())
	}
	return b.String()
}
