package wamp

import (
	"bytes"
	"reflect"
	"slices"
	"testing"
)

var compactFrames = []string{
	`[70,1,{}]`,
	`[70,9007199254740992,{"progress":true},[],{}]`,
	`[48,12,{},"a.\u0062"]`,
	`[48,12,{"timeout":5},"a.b",[1,"ü"],{"k":[null]}]`,
	`[16,48211,{},"com.example.pumps",[{"id":48211,"name":"pump 7","ok":true,"temp":21.75,"tags":["hall","east"],"at":1766637600}]]`,
}

// compareCompact reports whether decodeCompact reads the frame, and fails if the general code reads or writes it differently.
func compareCompact(t *testing.T, frame []byte) bool {
	var got, want Message
	ok := decodeCompact(frame, &got)
	if d := (decoder{syntax: jsonSyntax{}, format: JSON, b: frame}); ok && !d.message(&want) {
		t.Fatalf("%q is accepted: %s", frame, d.reason())
	}
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("%q is read as %+v, want %+v", frame, got, want)
	}
	for _, got.Type = range []MessageType{Event, Invocation, Result} {
		got.ID, got.Publication = 7, MaxID
		if fast, slow := Append(nil, JSON, &got), appendByLayout(nil, JSON, &got); !bytes.Equal(fast, slow) {
			t.Fatalf("wrote %s, want %s", fast, slow)
		}
	}
	return ok
}

func TestCompactJSONIsReadLikeAnyOther(t *testing.T) {
	for _, text := range compactFrames {
		frame := []byte(text)
		if !compareCompact(t, frame) {
			t.Errorf("%s takes the slow path", frame)
		}
		for i := range frame {
			for j := i; j <= len(frame); j++ {
				compareCompact(t, slices.Concat(frame[:i], frame[j:]))
			}
			for _, c := range []byte("[]{},:\"\\ 09e.-\x00\xff") {
				compareCompact(t, slices.Concat(frame[:i], []byte{c}, frame[i:]))
				compareCompact(t, slices.Concat(frame[:i], []byte{c}, frame[i+1:]))
			}
		}
	}
}

func FuzzCompactJSON(f *testing.F) {
	for _, frame := range compactFrames {
		f.Add([]byte(frame))
	}
	f.Fuzz(func(t *testing.T, frame []byte) { compareCompact(t, frame) })
}

func BenchmarkCompactJSON(b *testing.B) {
	frame := []byte(compactFrames[len(compactFrames)-1])
	var m Message
	var out []byte
	b.Run("compact", func(b *testing.B) {
		for b.Loop() {
			decodeCompact(frame, &m)
			m.Type = Event
			out = appendCompact(out[:0], &m)
		}
	})
	b.Run("general", func(b *testing.B) {
		for b.Loop() {
			(&decoder{syntax: jsonSyntax{}, format: JSON, b: frame}).message(&m)
			m.Type = Event
			out = appendByLayout(out[:0], JSON, &m)
		}
	})
}
