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
	"\x94\x46\xcf\x00\x20\x00\x00\x00\x00\x00\x00\x80\x90",
	"\x95\x30\x01\x80\xa3a.b\x92\x01\xa2ü",
	"\x95\x10\xcd\x01\x02\x80\xd9\x01a\x91\x81\xa1k\xc0",
}

// compareCompact reports whether a compact decoder reads the frame. It fails if the general code reads
// or writes it differently.
func compareCompact(t *testing.T, frame []byte) bool {
	var got, want Message
	ok := decodeCompactJSON(frame, &got) || decodeCompactMessagePack(frame, &got)
	f := got.Dict.Format
	if d := (decoder{syntax: f.syntax(), format: f, b: frame}); ok && !d.message(&want) {
		t.Fatalf("the compact decoder accepts %q, but the general decoder rejects it: %s", frame, d.reason())
	}
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("%q is read as %+v, want %+v", frame, got, want)
	}
	got.ID, got.Publication = 7, MaxID
	for _, got.Dict = range []Dict{got.Dict, {}} {
		for _, got.Type = range []MessageType{Event, Invocation, Result} {
			if fast, slow := Append(nil, f, &got), appendByLayout(nil, f, &got); !bytes.Equal(fast, slow) {
				t.Fatalf("wrote %q, want %q", fast, slow)
			}
		}
	}
	return ok
}

func TestCompactMessagesAreReadLikeOthers(t *testing.T) {
	for _, text := range compactFrames {
		frame := []byte(text)
		if !compareCompact(t, frame) {
			t.Errorf("%q takes the slow path", frame)
		}
		for i := range frame {
			for j := i; j <= len(frame); j++ {
				compareCompact(t, slices.Concat(frame[:i], frame[j:]))
			}
			for c := range 256 {
				compareCompact(t, slices.Concat(frame[:i], []byte{byte(c)}, frame[i:]))
				compareCompact(t, slices.Concat(frame[:i], []byte{byte(c)}, frame[i+1:]))
			}
		}
	}
}

func FuzzCompact(f *testing.F) {
	for _, frame := range compactFrames {
		f.Add([]byte(frame))
	}
	f.Fuzz(func(t *testing.T, frame []byte) { compareCompact(t, frame) })
}
