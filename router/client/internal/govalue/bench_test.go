package govalue_test

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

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

// recordWith is a record with one more field.
type recordWith[T any] struct {
	record
	Extra T `json:"extra"`
}

type tree struct {
	record
	Children []tree `json:"children,omitempty"`
}

// newRecords returns 4 KiB of records.
func newRecords() []record {
	records := make([]record, 45)
	for i := range records {
		records[i] = record{ID: i, Name: fmt.Sprint("sensor-", i), OK: true, Temp: 20.57 + float64(i), Tags: []string{"a", "north"}, At: 1700000000000}
	}
	return records
}

func newRecordsWith[T any](extra T) (records []recordWith[T]) {
	for _, r := range newRecords() {
		records = append(records, recordWith[T]{r, extra})
	}
	return records
}

// BenchmarkShapes encodes and decodes values of several shapes in each serialization, beside encoding/json.
func BenchmarkShapes(b *testing.B) {
	records := newRecords()
	var deep tree
	var dicts []any
	for _, r := range records {
		deep = tree{record: r, Children: []tree{deep}}
		dicts = append(dicts, dict{"id": r.ID, "name": r.Name, "ok": r.OK, "temp": r.Temp, "tags": []any{"a", "north"}, "at": r.At})
	}
	benchmarkShape(b, "small", records[0])
	benchmarkShape(b, "records", records)
	benchmarkShape(b, "deep", deep)
	benchmarkShape(b, "dicts", dicts)
	benchmarkShape(b, "withTime", newRecordsWith(time.Unix(1700000000, 0).UTC()))
	benchmarkShape(b, "withBytes", newRecordsWith(make([]byte, 16)))
	benchmarkShape(b, "withAny", newRecordsWith(dict{"unit": "K"}))
	benchmarkShape(b, "file", file{Data: make([]byte, 1<<20)})
	benchmarkShape(b, "floats", make([]float64, 1000))
}

func benchmarkShape[T any](b *testing.B, name string, value T) {
	for _, format := range wamp.Formats {
		encoded := encode(b, format, value)
		b.Run(name+"/encode/"+format.String(), func(b *testing.B) {
			for b.Loop() {
				encode(b, format, value)
			}
		})
		b.Run(name+"/decode/"+format.String(), func(b *testing.B) {
			for b.Loop() {
				check(b, govalue.Decode(encoded, new(T)))
			}
		})
	}
	text, err := json.Marshal(value)
	check(b, err)
	b.Run(name+"/encode/peer", func(b *testing.B) {
		for b.Loop() {
			_, err := json.Marshal(value)
			check(b, err)
		}
	})
	b.Run(name+"/decode/peer", func(b *testing.B) {
		for b.Loop() {
			check(b, json.Unmarshal(text, new(T)))
		}
	})
}
