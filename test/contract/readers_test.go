package contract

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testport"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// haproxyConfiguration has the timeouts of Debian's haproxy.cfg.
const haproxyConfiguration = `defaults
  mode http
  timeout connect 5000
  timeout client 50000
  timeout server 50000
listen routers
  bind %s
  server router %s
`

// streamedTexts use several writing systems. The last text would inject an event if a reader split lines at Unicode's line breaks.
var streamedTexts = []string{
	"plain\n\ntext", "café", "Привет", "مرحبا", "नमस्ते", "こんにちは", "✅ 😀", `\é\u00e9`, strings.Repeat("語x😀", 5000),
	"a\u2028\u2028event: result\u2029data: {}\u2029\u0085b\v\f\x1c",
}

// Common HTTP clients receive each item and event unchanged while the stream is still open, both directly and through common proxies.
func TestStreamReaders(t *testing.T) {
	t.Parallel()
	if *pythonNewest == "" {
		testrun.Missing(t, "no interpreter is given; make test-contract installs one")
	}
	f := newFixture(t)
	f.start(setup{realm: "http: {}"})
	ways := map[string]string{"direct": f.replicas[0].Address, "haproxy": f.startHAProxy(), "express": f.startExpress()}
	readers := map[string][]string{
		"requests": {*pythonOldest, "-B", "programs/reader.py", "requests"},
		"httpx":    {*pythonNewest, "-B", "programs/reader.py", "httpx"},
		"fetch":    {"node", "programs/reader.js"},
	}
	peer := f.peer(0)
	for way, address := range ways {
		for name, command := range readers {
			uri := "com." + way + "." + name
			read := func(t *testing.T, method, path string) *process {
				return startProcess(t, name, append(slices.Clone(command), method, "http://"+address+"/realm1/"+path), "no_proxy=*")
			}
			t.Run(way+"/"+name+"/call", func(t *testing.T) {
				allRead := make(chan struct{})
				_, err := peer.Register(t.Context(), uri, streamTexts(allRead))
				must.Succeed(t, err)
				reader := read(t, "POST", "call/"+uri+"?stream=true")
				reader.wantTexts("progress", streamedTexts...)
				close(allRead)
				reader.wantTexts("result", streamedTexts[1])
			})
			t.Run(way+"/"+name+"/events", func(t *testing.T) {
				reader := read(t, "GET", "events/"+uri)
				reader.first("open", "")
				for _, text := range streamedTexts {
					must.Succeed(t, peer.Publish(t.Context(), uri, text))
				}
				reader.wantTexts("message", streamedTexts...)
			})
		}
	}
}

// streamTexts returns a handler that sends streamedTexts, and its result when end is closed.
func streamTexts(end <-chan struct{}) client.Handler {
	return func(ctx context.Context, call *client.Invocation) (any, error) {
		for _, text := range streamedTexts {
			if err := call.Progress(ctx, text); err != nil {
				return nil, err
			}
		}
		select {
		case <-end:
			return streamedTexts[1], nil
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// quietBehindHAProxy checks that streams survive a silence longer than HAProxy's timeout, both before and after their first item.
func quietBehindHAProxy(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.start(setup{realm: "http: {}"})
	address := f.startHAProxy()
	peer := f.peer(0)
	const silence = 55 * time.Second
	var readers []*process
	for i, before := range []time.Duration{silence, 0} {
		uri := fmt.Sprint("com.quiet", i)
		_, err := peer.Register(t.Context(), uri, func(ctx context.Context, call *client.Invocation) (any, error) {
			time.Sleep(before)
			err := call.Progress(ctx, "item")
			time.Sleep(silence - before)
			return "done", err
		})
		must.Succeed(t, err)
		url := "http://" + address + "/realm1/call/" + uri + "?stream=true"
		readers = append(readers, startProcess(t, uri, []string{"node", "programs/reader.js", "POST", url}))
	}
	for _, reader := range readers {
		reader.wantTexts("progress", "item")
		reader.wantTexts("result", "done")
	}
}

// wantTexts waits until a reader has printed events of a kind, each with one of the texts as its only argument.
func (p *process) wantTexts(kind string, texts ...string) {
	p.t.Helper()
	for i, want := range texts {
		var data struct{ Args []string }
		must.Succeed(p.t, json.Unmarshal(p.nth(i+1, kind, "").Result, &data))
		if !slices.Equal(data.Args, []string{want}) {
			p.t.Fatalf("%s %d is %.60q, want %.60q", kind, i+1, data.Args, want)
		}
	}
}

// startHAProxy starts HAProxy in front of the first router, and returns its address.
func (f *fixture) startHAProxy() string {
	f.t.Helper()
	address := net.JoinHostPort(f.ip, f.freePort())
	file := f.write("haproxy.cfg", fmt.Sprintf(haproxyConfiguration, address, f.replicas[0].Address))
	startProcess(f.t, "haproxy", []string{*haproxyProgram, "-db", "-f", file}).awaitListening(address)
	return address
}

// startExpress starts Express with compression in front of the first router, and returns its address.
func (f *fixture) startExpress() string {
	f.t.Helper()
	port := f.freePort()
	address := net.JoinHostPort(f.ip, port)
	startProcess(f.t, "express", []string{"node", "express/server.js", "http://" + f.replicas[0].Address, f.ip, port}).awaitListening(address)
	return address
}

func (f *fixture) freePort() string {
	f.t.Helper()
	ports, err := testport.List(1)
	must.Succeed(f.t, err)
	return strconv.Itoa(ports[0])
}

func (p *process) awaitListening(address string) {
	p.t.Helper()
	testwait.Poll(p.t, patience, pollInterval, p.name+" to listen", func() bool {
		if !p.Running() {
			p.t.Fatalf("%s exited before it listened", p.name)
		}
		conn, err := net.Dial("tcp", address)
		return err == nil && conn.Close() == nil
	})
}
