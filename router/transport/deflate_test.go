package transport

import (
	"bytes"
	"compress/flate"
	"math/rand/v2"
	"net/http"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// deflated returns text compressed as a client with permessage-deflate sends it.
func deflated(t testing.TB, text string) string {
	t.Helper()
	var b bytes.Buffer
	w, err := flate.NewWriter(&b, 9)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.Write([]byte(text)); err != nil {
		t.Fatal(err)
	}
	if err := w.Flush(); err != nil {
		t.Fatal(err)
	}
	return strings.TrimSuffix(b.String(), deflateTail)
}

// Messages survive compression unchanged, including small and incompressible ones, with and without batching and context takeover.
func TestCompressedEcho(t *testing.T) {
	for _, takeover := range []bool{false, true} {
		for _, batched := range []bool{false, true} {
			for _, f := range wamp.Formats {
				z := &Compression{ContextTakeover: takeover, MinSize: 100}
				s := &Server{Handler: echo, Config: Config{Compression: z}}
				address := startServer(t, s)
				c := dial(t, &Dialer{Config: Config{Compression: z}, Batched: batched}, "ws://"+address, f)
				if d := c.(*conn).packing.deflate; d.inputTakeover != takeover || d.outputTakeover != takeover {
					t.Errorf("takeover %v is negotiated as %v, %v, want the same in both directions", takeover, d.inputTakeover, d.outputTakeover)
				}
				random := rand.New(rand.NewPCG(1, 2))
				noise := make([]byte, 5000)
				for i := range noise {
					noise[i] = byte('!' + random.IntN(90))
				}
				checkEcho(t, c, 60, func(i int) string {
					if i%5 == 0 {
						return string(noise[:80*i])
					}
					return strings.Repeat("the same again ", i*i)
				})
				if in, out := s.Stats.BytesIn.Load(), s.Stats.BytesOut.Load(); in > 150_000 || out > 150_000 {
					t.Errorf("%d bytes in and %d out for about a megabyte each, want at most 150000", in, out)
				}
			}
		}
	}
}

// Context takeover makes small messages that resemble one another smaller.
func TestContextTakeover(t *testing.T) {
	sent := map[bool]uint64{}
	for _, takeover := range []bool{false, true} {
		z := &Compression{ContextTakeover: takeover, MinSize: 1}
		address := startServer(t, &Server{Handler: echo, Config: Config{Compression: z}})
		d := &Dialer{Config: Config{Compression: z}}
		checkEcho(t, dial(t, d, "ws://"+address, wamp.JSON), 50, func(int) string {
			return "a sentence with words of which none is repeated, until it comes again as a whole"
		})
		sent[takeover] = d.Stats.BytesIn.Load()
	}
	if sent[true] > sent[false]/3 {
		t.Errorf("%d bytes with context takeover, %d without, want at most a third", sent[true], sent[false])
	}
}

// Compression offers are answered as RFC 7692 requires. An offer that the server cannot honor is declined.
func TestCompressionNegotiation(t *testing.T) {
	const none = ""
	for _, c := range []struct {
		takeover      bool
		offer, answer string
	}{
		{false, "", none},
		{false, "permessage-deflate", "permessage-deflate;server_no_context_takeover;client_no_context_takeover"},
		{false, "permessage-deflate; client_max_window_bits", "permessage-deflate;server_no_context_takeover;client_no_context_takeover"},
		{true, "permessage-deflate; client_max_window_bits", "permessage-deflate"},
		{true, "permessage-deflate; server_no_context_takeover", "permessage-deflate;server_no_context_takeover"},
		{false, "permessage-deflate; server_max_window_bits=10", none},
		{false, "permessage-deflate; server_max_window_bits=10, permessage-deflate", "permessage-deflate;server_no_context_takeover;client_no_context_takeover"},
		{false, "permessage-deflate; server_max_window_bits=15", "permessage-deflate;server_no_context_takeover;client_no_context_takeover;server_max_window_bits=15"},
		{false, "permessage-deflate; unknown", none},
		{false, "permessage-deflate; server_max_window_bits=99", none},
		{false, "x-webkit-deflate-frame", none},
	} {
		address := startServer(t, &Server{Handler: echo, Config: Config{Compression: &Compression{ContextTakeover: c.takeover}}})
		nc := connect(t, address)
		offer := ""
		if c.offer != "" {
			offer = "Sec-WebSocket-Extensions: " + c.offer + "\r\n"
		}
		r, _ := request(t, nc, upgradeRequest+offer+"Sec-WebSocket-Protocol: wamp.2.json\r\n\r\n")
		if got := strings.ReplaceAll(r.Header.Get("Sec-WebSocket-Extensions"), " ", ""); r.StatusCode != http.StatusSwitchingProtocols || got != c.answer {
			t.Errorf("%q is answered %q, want %q", c.offer, got, c.answer)
		}
	}
}

// Decompression stops at the size limit. Invalid compressed data and invalid reserved bits close the connection.
func TestCompressionFaults(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	const limit = 100_000
	for what, c := range map[string]struct {
		frames string
		code   CloseCode
	}{
		"decompression bomb":              {masked(0xc1, deflated(t, strings.Repeat("x", 50<<20))), CloseTooBig},
		"one byte too many":               {masked(0xc1, deflated(t, strings.Repeat("x", limit+1))), CloseTooBig},
		"decompression bomb in fragments": {masked(0x41, deflated(t, strings.Repeat("x", 50<<20))[:1000]) + masked(0x80, deflated(t, strings.Repeat("x", 50<<20))[1000:]), CloseTooBig},
		"garbage":                         {masked(0xc1, "\xff\xff\xff\xff\xff"), CloseInvalidData},
		"back-reference before the start": {masked(0xc1, "\x02\x06\x00"), CloseInvalidData},
		"RSV1 on a continuation":          {masked(0x41, "a") + masked(0xc0, "b"), CloseProtocolError},
		"RSV1 on a ping":                  {masked(0xc9, "a"), CloseProtocolError},
		"RSV2 without an extension":       {masked(0xa1, "a"), CloseProtocolError},
		"RSV1 and RSV2":                   {masked(0xe1, "a"), CloseProtocolError},
	} {
		t.Run(what, func(t *testing.T) {
			s := &Server{Config: Config{MaxMessage: limit, Compression: &Compression{}}}
			address, messages, failed := startRecordingServer(t, s)
			nc := connect(t, address)
			request(t, nc, upgradeRequest+"Sec-WebSocket-Extensions: permessage-deflate\r\nSec-WebSocket-Protocol: wamp.2.json\r\n\r\n")
			// Before the fault, messages of exactly the limit are accepted, also in fragments.
			good := deflated(t, strings.Repeat("x", limit))
			write(t, nc, masked(0xc1, good)+masked(0x41, good[:10])+masked(0x89, "p")+masked(0x80, good[10:])+masked(0x81, "plain")+masked(0xc1, deflated(t, "")))
			for _, n := range []int{limit, limit, 5, 0} {
				if got := mustReceive(t, messages); len(got) != n {
					t.Fatalf("%d bytes, want %d", len(got), n)
				}
			}
			write(t, nc, c.frames)
			if pe, ok := mustReceive(t, failed).(*ProtocolError); !ok || pe.Code != c.code {
				t.Errorf("protocol error = %+v, want the close code %d", pe, c.code)
			}
			if c.code == CloseTooBig && s.Stats.Oversizes.Load() != 1 {
				t.Errorf("Oversizes = %d, want 1", s.Stats.Oversizes.Load())
			}
		})
	}
}

// Without context takeover, a connection keeps no compressor and no window.
func TestCompressionHoldsNothing(t *testing.T) {
	address, conns := startAcceptingServer(t, &Server{Config: Config{Compression: &Compression{}}})
	dial(t, &Dialer{Config: Config{Compression: &Compression{}}}, "ws://"+address, wamp.JSON)
	c := mustReceive(t, conns)
	if err := c.Send(large(100_000)); err != nil {
		t.Fatal(err)
	}
	if d := c.(*conn).packing.deflate; d.ownCompressor != nil || d.window != nil {
		t.Error("the connection keeps a compressor or a window, want neither")
	}
}

func unbounded(int, int) error { return nil }

// FuzzDecompress checks that any compressed input gives a message within the limit or an error, and does not corrupt the next message.
func FuzzDecompress(f *testing.F) {
	f.Add([]byte(deflated(f, "hello")), true)
	f.Add([]byte(deflated(f, strings.Repeat("x", 10_000))), false)
	f.Add([]byte("\xff\xff"), true)
	f.Fuzz(func(t *testing.T, message []byte, keep bool) {
		const limit = 4096
		d := &deflater{cfg: &Compression{Level: 1}, inputTakeover: keep}
		for range 2 {
			out, err := d.decompress(message, &sizeLimit{bytes: limit}, unbounded)
			if err != nil {
				if _, ok := err.(*ProtocolError); !ok {
					t.Fatal(err)
				}
				break
			}
			if len(out) > limit || len(d.window) > deflateWindow {
				t.Fatalf("decompressed %d bytes with a window of %d, want at most %d and %d", len(out), len(d.window), limit, deflateWindow)
			}
			again, err := (&deflater{cfg: d.cfg}).compress(nil, out)
			if err != nil {
				t.Fatal(err)
			}
			if back, err := (&deflater{cfg: d.cfg}).decompress(again, &sizeLimit{bytes: limit}, unbounded); err != nil || !bytes.Equal(back, out) {
				t.Fatalf("the message does not survive compression and decompression (error: %v)", err)
			}
		}
	})
}
