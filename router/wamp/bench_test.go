package wamp

import (
	"testing"
)

// sampleCall returns the CALL that the benchmarks route. It has about 300 bytes, like a typical business call.
func sampleCall(f Format) *Message {
	return &Message{
		Type: Call, Request: 7814135, URI: "com.example.billing.invoice.create",
		Payload: MustPayload(f, []any{
			"4f3c1d2e-9a77-4b02-8f6b-0c5b1c7f2a11", 129.95, 3, true,
			map[string]any{"street": "Hauptstrasse 12", "city": "Aachen", "zip": "52062"},
		}, map[string]any{
			"currency": "EUR", "express": false, "tags": []any{"new", "priority", "b2b"},
			"note": "leave at the door, ring twice",
		}),
	}
}

// BenchmarkRoute measures the serialization work of routing one call: decoding the CALL and encoding the INVOCATION.
func BenchmarkRoute(b *testing.B) {
	for _, f := range Formats {
		b.Run(f.String(), func(b *testing.B) {
			frame := Append(nil, f, sampleCall(f))
			out := make([]byte, 0, 1024)
			b.ReportAllocs()
			b.SetBytes(int64(len(frame)))
			var in, inv Message
			for b.Loop() {
				if err := Decode(f, frame, &in); err != nil {
					b.Fatal(err)
				}
				inv = Message{Type: Invocation, Request: 17, ID: 3345577777, Payload: in.Payload}
				out = Append(out[:0], f, &inv)
			}
		})
	}
}

// BenchmarkTranscode measures the conversion between a caller and a callee with different serializations.
func BenchmarkTranscode(b *testing.B) {
	for _, from := range Formats {
		for _, to := range Formats {
			if from == to {
				continue
			}
			run := func(name string, p Payload) {
				b.Run(from.String()+"-"+to.String()+name, func(b *testing.B) {
					b.ReportAllocs()
					for b.Loop() {
						if _, err := p.In(to); err != nil {
							b.Fatal(err)
						}
					}
				})
			}
			run("", sampleCall(from).Payload)
			list, err := Payload{Format: JSON, Args: records(45)}.In(from)
			if err != nil {
				b.Fatal(err)
			}
			run("/records", list)
		}
	}
}

// BenchmarkURI measures the URI validation that runs for every CALL and PUBLISH.
func BenchmarkURI(b *testing.B) {
	limits := URILimits{Length: 4096, Components: 128}
	for name, uri := range map[string]string{
		"ascii": "com.example.billing.invoice.create", "umlauts": "com.example.rechnung.für.müller",
	} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if err := limits.Check(uri, Exact); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
