package transport

import (
	"bytes"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func eventWith(text string) *wamp.Message {
	return &wamp.Message{Type: wamp.Event, ID: 1, Publication: 2, Payload: wamp.MustPayload(wamp.JSON, []any{text}, nil)}
}

func TestSharedMessageIsCompressedOnceForEachForm(t *testing.T) {
	address, conns := startAcceptingServer(t, &Server{Config: Config{Compression: &Compression{ContextTakeover: true}}})
	var clients, servers []Conn
	for range 2 {
		for _, batched := range []bool{false, true} {
			for _, compression := range []*Compression{nil, {}, {ContextTakeover: true}} {
				clients = append(clients, dial(t, &Dialer{Config: Config{Compression: compression}, Batched: batched}, "ws://"+address, wamp.JSON))
				servers = append(servers, mustReceive(t, conns))
			}
		}
	}
	var shared Shared
	for _, c := range []struct {
		text  string
		forms int // batched and unbatched
	}{{strings.Repeat("first ", 100), 2}, {"too small", 0}, {strings.Repeat("second ", 20_000), 2}, {strings.Repeat("third ", 100), 2}} {
		shared.Reset()
		shared.Set(wamp.JSON, eventWith(c.text))
		for i, server := range servers {
			must.Succeed(t, server.SendShared(nil, &shared))
			if got, err := clients[i].ReadMessage(); err != nil || !bytes.Equal(got, shared.Encoded) {
				t.Fatalf("client %d read %.80q, %v, want %.80q", i, got, err, shared.Encoded)
			}
		}
		if len(shared.forms) != c.forms {
			t.Errorf("%.10q has %d shared forms, want %d", c.text, len(shared.forms), c.forms)
		}
	}
}

func TestCloneOfSharedMessageOutlivesIt(t *testing.T) {
	var shared Shared
	set := func(text string) {
		shared.Reset()
		shared.Set(wamp.JSON, eventWith(text))
		must.Value(shared.Form(EventStream, func(b []byte) ([]byte, error) { return append(b, text...), nil }))
	}
	set("first")
	clone := shared.Clone()
	if shared.Clone() != clone {
		t.Error("a second Clone returns another copy, want the same")
	}
	clear(shared.Message.Payload.Args)
	set("other")
	for _, kept := range [][]byte{clone.Encoded, clone.Message.Payload.Args, must.Value(clone.Form(EventStream, nil))} {
		if !bytes.Contains(kept, []byte("first")) {
			t.Errorf("the clone has %q, want the first message", kept)
		}
	}
	if shared.Clone() == clone {
		t.Error("Clone returns the copy of the earlier message")
	}
}
