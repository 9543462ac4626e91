package wire

import (
	"bytes"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A frame whose topic and payload are as long as a message may be is read as it was.
func TestLongFrame(t *testing.T) {
	t.Parallel()
	const levels = 1_000_000
	pattern := strings.Repeat(".", levels)
	f := Frame{Kind: KindEvent, Text: pattern, Payload: wamp.Payload{Format: wamp.JSON, Args: bytes.Repeat([]byte("["), levels)}}
	var got Frame
	if err := Parse(Append(nil, &f), &got); err != nil || got.Text != f.Text || len(got.Args) != levels {
		t.Errorf("a long frame is not read as it was: %v", err)
	}
}

// An ERROR for a callee that was lost is told from one that the callee gave, also across a link.
func TestLostTravels(t *testing.T) {
	t.Parallel()
	for _, sent := range []Frame{{Kind: KindAnswer}, {Kind: KindAnswer, Lost: true}, {Kind: KindAnswer, Progress: true}} {
		var got Frame
		if err := Parse(Append(nil, &sent), &got); err != nil || got.Lost != sent.Lost || got.Progress != sent.Progress {
			t.Errorf("%+v came as %+v, %v", sent, got, err)
		}
	}
}
