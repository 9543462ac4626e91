package transport

import (
	"bytes"
	"context"
	"strings"
	"sync"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// connectWithBusyReader returns both ends of a connection. The client has just read a message, so its reading goroutine counts as
// busy.
func connectWithBusyReader(t *testing.T) (client, server *conn) {
	t.Helper()
	address, conns := startAcceptingServer(t, &Server{})
	c, err := Dial(context.Background(), "tcp://"+address, wamp.JSON)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		c.Abort()
		<-c.Done()
	})
	client, server = c.(*conn), mustReceive(t, conns).(*conn)
	if err := server.Send(published(1, 10)); err != nil {
		t.Fatal(err)
	}
	if _, err := client.ReadMessage(); err != nil {
		t.Fatal(err)
	}
	return client, server
}

// sendSoon sends m as the client library does, allowing the write to be deferred to the reading goroutine.
func sendSoon(t *testing.T, p *conn, m *wamp.Message) {
	t.Helper()
	via := backlog.Via{Soon: true}
	via.Busy()
	if err := p.SendVia(&via, m); err != nil {
		t.Error(err)
	}
	via.Flush()
}

func expectRequest(t *testing.T, p *conn, want wamp.ID) {
	t.Helper()
	var m wamp.Message
	frame, err := p.ReadMessage()
	if err == nil {
		err = wamp.Decode(wamp.JSON, frame, &m)
	}
	if err != nil || m.Request != want {
		t.Fatalf("got %v, %v, want request %d", m, err, want)
	}
}

// Messages that are sent while the reading goroutine is busy are written by that goroutine when it next reads.
func TestReaderWritesWhatWasLeft(t *testing.T) {
	client, server := connectWithBusyReader(t)
	for i := range 3 {
		sendSoon(t, client, published(wamp.ID(i+1), 10))
	}
	if client.writing() || client.out.queued.Load() == 0 {
		t.Error("want the messages queued for the reading goroutine, without a writer goroutine")
	}
	var reading sync.WaitGroup
	reading.Go(func() { _, _ = client.ReadMessage() })
	for i := range 3 {
		expectRequest(t, server, wamp.ID(i+1))
	}
	sendSoon(t, client, published(4, 10)) // the reader is blocked, so this write is not deferred
	expectRequest(t, server, 4)
	client.Abort()
	reading.Wait()
}

// Deferred messages are written without the reading goroutine after a flush, when they exceed maxDeferred, and on Close.
func TestWhatWasLeftGoesWithoutTheReader(t *testing.T) {
	for name, act := range map[string]func(p *conn){
		"flush": func(p *conn) { p.Flush(false) },
		"more than maxDeferred bytes": func(p *conn) {
			sendSoon(t, p, &wamp.Message{Type: wamp.Result, Request: 2, Payload: wamp.MustPayload(wamp.JSON, []any{strings.Repeat("x", maxDeferred)}, nil)})
		},
		"close": func(p *conn) { p.Close() },
	} {
		t.Run(name, func(t *testing.T) {
			client, server := connectWithBusyReader(t)
			sendSoon(t, client, published(1, 10))
			act(client)
			expectRequest(t, server, 1)
		})
	}
}

// No message is lost when a client sends both from its reading goroutine and from several others.
func TestManyLeaveToTheReader(t *testing.T) {
	address, conns := startAcceptingServer(t, &Server{})
	c, err := Dial(context.Background(), "tcp://"+address, wamp.JSON)
	if err != nil {
		t.Fatal(err)
	}
	client, server := c.(*conn), mustReceive(t, conns).(*conn)
	const senders, each = 4, 3000
	var all sync.WaitGroup
	all.Go(func() { // the server echoes every message
		var m wamp.Message
		for {
			frame, err := server.ReadMessage()
			if err != nil {
				return
			}
			if err := wamp.Decode(wamp.JSON, frame, &m); err != nil {
				t.Error(err)
				return
			}
			if err := server.Send(&m); err != nil {
				return
			}
		}
	})
	// Each sender has one message in flight. For even senders, the reading goroutine sends the next one.
	var answered [senders + 1]chan struct{}
	for s := 1; s <= senders; s++ {
		answered[s] = make(chan struct{}, 1)
		if s%2 == 0 {
			sendSoon(t, client, &wamp.Message{Type: wamp.Published, Request: wamp.ID(s), ID: 1})
			continue
		}
		all.Go(func() {
			for i := range each {
				sendSoon(t, client, &wamp.Message{Type: wamp.Published, Request: wamp.ID(s), ID: wamp.ID(i + 1)})
				<-answered[s]
			}
		})
	}
	var m wamp.Message
	var last [senders + 1]wamp.ID
	for range senders * each {
		frame, err := client.ReadMessage()
		if err == nil {
			err = wamp.Decode(wamp.JSON, bytes.Clone(frame), &m)
		}
		if err != nil {
			t.Fatal(err)
		}
		if m.ID != last[m.Request]+1 {
			t.Fatalf("sender %d: message %d after %d, want consecutive numbers", m.Request, m.ID, last[m.Request])
		}
		last[m.Request] = m.ID
		switch {
		case m.Request%2 == 1:
			answered[m.Request] <- struct{}{}
		case m.ID < each:
			sendSoon(t, client, &wamp.Message{Type: wamp.Published, Request: m.Request, ID: m.ID + 1})
		}
	}
	client.Close()
	all.Wait()
	<-client.Done()
}
