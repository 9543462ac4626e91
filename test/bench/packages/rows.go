package main

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
)

// These constants name the clients in the table.
const (
	python      = "Python"
	typedPython = "Python with type hints"
	node        = "Node.js"
	golang      = "Go with structs"
	commandLine = "wamp"
)

// These constants name the kinds of work.
const (
	calls  = "call"
	events = "event"
	lines  = "lines"
	// With loading, a process loads the package and exits.
	loading = "start and require"
	// With keywords, a call has its value as a keyword argument. NATS has none, so its clients wrap the value in an object.
	keywords = "call with keywords"
	// A stream is one call with many partial results. With NATS, the responder publishes each to the request's inbox.
	stream = "stream item"
)

// These constants name the payloads.
const (
	small      = "small"
	medium     = "4 KiB"
	large      = "1 MB of records"
	deep       = "4 KiB nested"
	largeBytes = "1 MB of bytes"
)

// burst is the number of events that a publisher sends before it waits for them to arrive.
const burst = 64

// row is one comparison with a client of NATS.
type row struct {
	client     string
	kind       string
	payload    string
	inFlight   int
	serializer string // the value of WAMP_SERIALIZER
}

func (r row) String() string { return r.client + ", " + r.work() }

func (r row) needsPython() bool { return r.client == python || r.client == typedPython }

// work describes the row without its client.
func (r row) work() string {
	if r.kind == lines {
		return fmt.Sprintf("publish --lines, all of %d lines", lineCount)
	}
	if r.kind == loading {
		return r.kind
	}
	text := r.kind + ", " + r.payload
	if r.kind == calls || r.kind == keywords {
		text += fmt.Sprintf(", %d in flight", r.inFlight)
	}
	if r.serializer != "" {
		text += ", " + r.serializer
	}
	return text
}

func allRows() []row {
	var rows []row
	for _, client := range []string{python, typedPython, node, golang} {
		add := func(kind, payload string, inFlight int, serializer string) {
			rows = append(rows, row{client: client, kind: kind, payload: payload, inFlight: inFlight, serializer: serializer})
		}
		add(calls, small, 16, "")
		add(calls, small, 1, "")
		add(calls, medium, 16, "")
		add(calls, large, 1, "")
		add(events, small, burst, "")
		add(events, medium, burst, "")
		if client != typedPython {
			add(calls, largeBytes, 1, "")
		}
		if client == python || client == node {
			add(calls, largeBytes, 1, "msgpack")
			add(calls, small, 16, "msgpack")
			add(calls, medium, 16, "msgpack")
			add(calls, deep, 16, "")
			add(keywords, small, 16, "")
			add(stream, small, 1, "")
		}
	}
	return append(rows, row{client: node, kind: loading}, row{client: commandLine, kind: lines, payload: small})
}

// record is the element of all payloads but bytes. It takes about 90 bytes in JSON.
type record struct {
	ID   int      `json:"id"`
	Name string   `json:"name"`
	OK   bool     `json:"ok"`
	Temp float64  `json:"temp"`
	Tags []string `json:"tags"`
	At   int64    `json:"at"`
}

func newRecords(count int) []record {
	random := rand.New(rand.NewPCG(1, 1))
	records := make([]record, count)
	for i := range records {
		records[i] = record{
			ID:   random.IntN(100_000),
			Name: fmt.Sprintf("pump %d", random.IntN(20)),
			OK:   random.IntN(10) > 0,
			Temp: float64(random.IntN(4000)) / 100,
			Tags: []string{"hall", "east"},
			At:   1_766_637_600 + random.Int64N(86_400),
		}
	}
	return records
}

// payloadFile returns the content of a payload's file: the bytes themselves, or JSON.
func payloadFile(payload string) ([]byte, error) {
	switch payload {
	case largeBytes:
		data := make([]byte, 1_000_000)
		_, err := rand.NewChaCha8([32]byte{}).Read(data)
		return data, err
	case deep:
		var value any
		for _, r := range newRecords(40) {
			value = map[string]any{"own": r, "next": value}
		}
		return json.Marshal(value)
	default:
		return json.Marshal(newRecords(map[string]int{small: 1, medium: 45, large: 11_000}[payload]))
	}
}
