package contest

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"sync"
	"text/tabwriter"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/process"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/wire"
)

const (
	streamProcedure = "bench.stream"
	streamItem      = "sixteen letters."
	// openStreams is the number of streams whose memory is measured.
	openStreams = 5000
	// streamAim is the most that an item may cost over HTTP, as a multiple of its cost over WebSocket.
	streamAim = 2
)

// streamLoad is a number of streams, each with a connection of its own.
type streamLoad struct {
	name           string
	streams, items int
	pause          time.Duration // delay after each item
}

var streamLoads = []streamLoad{
	{"1 stream, up to 1,000 items/s", 1, 1000, time.Millisecond},
	{"200 streams, 50 items/s each", 200, 100, 20 * time.Millisecond},
	{"8 streams without a pause", 8, 50_000, 0},
}

// streamOpener starts a stream whose connection lasts until ctx ends. The returned function reads one item.
type streamOpener func(ctx context.Context, address, args string) (next func() error, err error)

// streams prints what streamed results cost one router over WebSocket and over HTTP. Callee and callers use JSON, and are in
// this process, whose time does not count.
func (cfg Config) streams(ctx context.Context) error {
	openers := [2]streamOpener{openWebSocketStream, openHTTPStream}
	fmt.Fprintf(cfg.Out, "\nstreams: the router's CPU time for an item of %d bytes; the aim for HTTP is at most %d times WebSocket's\n\n", len(streamItem), streamAim)
	table := tabwriter.NewWriter(cfg.Out, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(table, "\tWebSocket\tHTTP\tof WebSocket's\t")
	for _, l := range streamLoads {
		var micros [2][]float64
		for range cfg.Rounds {
			for i, open := range openers {
				cost, err := cfg.withGenerator(ctx, open, l.itemCost)
				if err != nil {
					return fmt.Errorf("%s: %w", l.name, err)
				}
				micros[i] = append(micros[i], cost)
			}
		}
		fmt.Fprintf(table, "%s\t%.2f µs\t%.2f µs\t%.2f\t\n", l.name, median(micros[0]), median(micros[1]), median(micros[1])/median(micros[0]))
	}
	var memory [2]float64
	for i, open := range openers {
		var err error
		if memory[i], err = cfg.withGenerator(ctx, open, streamMemory); err != nil {
			return fmt.Errorf("%d open streams: %w", openStreams, err)
		}
	}
	fmt.Fprintf(table, "memory of %d open streams\t%.0f MiB\t%.0f MiB\t%.2f\t\n", openStreams, memory[0], memory[1], memory[1]/memory[0])
	return table.Flush()
}

// withGenerator makes one measurement at a new router with a callee that streams.
func (cfg Config) withGenerator(ctx context.Context, open streamOpener, measure func(context.Context, *serverSet, streamOpener) (float64, error)) (float64, error) {
	dir, err := os.MkdirTemp("", "bench")
	if err != nil {
		return 0, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	s, err := cfg.start(ctx, Ours, dir, 1)
	if err != nil {
		return 0, err
	}
	defer s.stop()
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	callee, err := client.Dial(ctx, client.Config{Addresses: []string{"ws://" + s.address[wire.Web][0] + "/ws"}, Realm: wire.Realm, Serialization: wamp.JSON})
	if err != nil {
		return 0, err
	}
	defer callee.Close()
	if _, err := callee.Register(ctx, streamProcedure, generateItems); err != nil {
		return 0, err
	}
	return measure(ctx, s, open)
}

// generateItems is a handler whose arguments are a number of items and a pause. It streams the items, and then keeps the stream open.
func generateItems(ctx context.Context, call *client.Invocation) (any, error) {
	var items, pause int64
	if err := call.Decode(&items, &pause); err != nil {
		return nil, err
	}
	for range items {
		if err := call.Progress(ctx, streamItem); err != nil {
			return nil, err
		}
		time.Sleep(time.Duration(pause))
	}
	<-ctx.Done()
	return nil, ctx.Err()
}

// itemCost returns the router's CPU time per item in microseconds. That includes the cost of opening the streams.
func (l streamLoad) itemCost(ctx context.Context, s *serverSet, open streamOpener) (float64, error) {
	before := process.CPU(s.pids...)
	failures := make([]error, l.streams)
	var reading sync.WaitGroup
	for i := range l.streams {
		reading.Go(func() { failures[i] = l.read(ctx, s, open) })
	}
	reading.Wait()
	used := process.CPU(s.pids...) - before
	return float64(used.Microseconds()) / float64(l.streams*l.items), errors.Join(failures...)
}

// read reads all items of one stream, and leaves it open.
func (l streamLoad) read(ctx context.Context, s *serverSet, open streamOpener) error {
	next, err := open(ctx, s.address[wire.Web][0], fmt.Sprintf("[%d,%d]", l.items, l.pause))
	for i := 0; i < l.items && err == nil; i++ {
		err = next()
	}
	return err
}

// streamMemory returns the growth of the router's memory in MiB after openStreams streams are opened.
func streamMemory(ctx context.Context, s *serverSet, open streamOpener) (float64, error) {
	before, err := process.Memory(s.pids[0])
	if err != nil {
		return 0, err
	}
	for range openStreams {
		if err := (streamLoad{items: 1}).read(ctx, s, open); err != nil {
			return 0, err
		}
	}
	after, err := process.Memory(s.pids[0])
	return mebi(after - before), err
}

func openHTTPStream(ctx context.Context, address, args string) (func() error, error) {
	url := "http://" + address + "/" + wire.Realm + "/call/" + streamProcedure + "?stream=true"
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, strings.NewReader(args))
	if err != nil {
		return nil, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { _ = response.Body.Close() })
	lines := bufio.NewScanner(response.Body)
	return func() error {
		for lines.Scan() {
			if bytes.Contains(lines.Bytes(), []byte(streamItem)) {
				return nil
			}
		}
		return errors.Join(fmt.Errorf("the response with the status %s lacks items", response.Status), lines.Err())
	}, nil
}

func openWebSocketStream(ctx context.Context, address, args string) (func() error, error) {
	conn, err := transport.Dial(ctx, "ws://"+address+"/ws", wamp.JSON)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, conn.Abort)
	if err := conn.SendEncoded(fmt.Appendf(nil, `[1,%q,{"roles":{"caller":{"features":{"progressive_call_results":true}}}}]`, wire.Realm)); err != nil {
		return nil, err
	}
	if _, err := conn.ReadMessage(); err != nil {
		return nil, err
	}
	next := func() error {
		message, err := conn.ReadMessage()
		if err == nil && !bytes.Contains(message, []byte(streamItem)) {
			return fmt.Errorf("got %s instead of an item", message)
		}
		return err
	}
	return next, conn.SendEncoded(fmt.Appendf(nil, `[48,1,{"receive_progress":true},%q,%s]`, streamProcedure, args))
}
