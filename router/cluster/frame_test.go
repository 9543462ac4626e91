package cluster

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
	f := frame{kind: frameEvent, text: pattern, Payload: wamp.Payload{Format: wamp.JSON, Args: bytes.Repeat([]byte("["), levels)}}
	var got frame
	if err := parseFrame(appendFrame(nil, &f), &got); err != nil || got.text != f.text || len(got.Args) != levels {
		t.Errorf("a long frame is not read as it was: %v", err)
	}
}
