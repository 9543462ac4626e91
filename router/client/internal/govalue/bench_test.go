package govalue_test

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/client/internal/govalue"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

type record struct {
	ID   int      `json:"id"`
	Name string   `json:"name"`
	OK   bool     `json:"ok"`
	Temp float64  `json:"temp"`
	Tags []string `json:"tags"`
	At   int64    `json:"at"`
}

// BenchmarkRecords encodes and decodes 4 KiB of structs in each serialization, beside encoding/json.
func BenchmarkRecords(b *testing.B) {
	records := make([]record, 45)
	for i := range records {
		records[i] = record{ID: i, Name: fmt.Sprint("sensor-", i), OK: true, Temp: 20.5 + float64(i), Tags: []string{"a", "north"}, At: 1700000000000}
	}
	for _, format := range wamp.Formats {
		encoded := encode(b, format, records)
		b.Run("encode/"+format.String(), func(b *testing.B) {
			for b.Loop() {
				encode(b, format, records)
			}
		})
		b.Run("decode/"+format.String(), func(b *testing.B) {
			for b.Loop() {
				check(b, govalue.Decode(encoded, new([]record)))
			}
		})
	}
	text, err := json.Marshal(records)
	check(b, err)
	b.Run("encode/peer", func(b *testing.B) {
		for b.Loop() {
			_, err := json.Marshal(records)
			check(b, err)
		}
	})
	b.Run("decode/peer", func(b *testing.B) {
		for b.Loop() {
			check(b, json.Unmarshal(text, new([]record)))
		}
	})
}
