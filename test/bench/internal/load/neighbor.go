package load

import (
	"errors"
	"fmt"
	"regexp"
	"sync"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/wamp-operator/wamp-operator/test/bench/internal/wire"
)

// These constants name the loads of the busy realm in the table.
const (
	Replays          = "100 subscribers resume 3,000 events"
	LargeResults     = "8 JSON callers fetch 1 MB each from a MessagePack callee"
	CompressedEvents = "15 small events go to 250 clients with compression"
)

const (
	// MissedEvents is how many events each subscriber of Replays has missed.
	MissedEvents = 3000
	// ReceiversTag is the placement tag of the nats-server that stores the missed events.
	ReceiversTag = "receivers"
	// Lull is how long the servers are idle before a burst.
	Lull = 300 * time.Millisecond
)

// NeighborSpec is one burst of work that crosses the link between two servers.
type NeighborSpec struct {
	Load string
	NATS bool
	// Addresses has the server of the sender and that of the receivers, for each protocol.
	Addresses map[wire.Protocol][]string
}

// NeighborReport has the times at which a burst began, and at which all receivers had their messages.
type NeighborReport struct{ Began, Ended time.Time }

// Neighbor runs a burst. Its connections end with the process.
func Neighbor(spec NeighborSpec) (*NeighborReport, error) {
	prepare := map[string]func() ([]task, error){
		Replays: spec.replays, LargeResults: spec.largeResults, CompressedEvents: spec.compressedEvents,
	}[spec.Load]
	if prepare == nil {
		return nil, fmt.Errorf("unknown load %q", spec.Load)
	}
	tasks, err := prepare()
	if err != nil {
		return nil, err
	}
	time.Sleep(2 * Lull) // Allow one Lull for the servers to finish the setup, and one for them to be idle.
	began := time.Now()
	failures := make([]error, len(tasks))
	var clients sync.WaitGroup
	for i, run := range tasks {
		clients.Go(func() { failures[i] = run() })
	}
	clients.Wait()
	return &NeighborReport{Began: began, Ended: time.Now()}, errors.Join(failures...)
}

// task is the work of one client during a burst.
type task func() error

// connect returns one sender and a number of receivers. With nats-server, they use the equivalent NATS protocols.
func (s NeighborSpec) connect(from, to wire.Protocol, receivers int, payload wire.Payload) (*wire.Conn, []*wire.Conn, error) {
	var all []*wire.Conn
	for n := range 1 + receivers {
		protocol := s.counterpart(to)
		if n == 0 {
			protocol = s.counterpart(from)
		}
		codec, err := wire.NewCodec(protocol, n, payload, "random")
		if err != nil {
			return nil, nil, err
		}
		conn, err := wire.Dial(s.Addresses[protocol][min(n, 1)], protocol, codec)
		if err != nil {
			return nil, nil, err
		}
		all = append(all, conn)
	}
	return all[0], all[1:], nil
}

func (s NeighborSpec) counterpart(p wire.Protocol) wire.Protocol {
	switch {
	case !s.NATS:
		return p
	case p == wire.DeflatedWeb:
		return wire.DeflatedNATS
	}
	return wire.NATS
}

// expect reads a number of messages, which must be of one kind.
func expect(conn *wire.Conn, kind wire.Kind, count int) error {
	for i := range count {
		m, err := conn.Next()
		if err != nil {
			return fmt.Errorf("reading message %d of %d: %w", i+1, count, err)
		}
		if m.Kind != kind {
			return fmt.Errorf("message %d of %d is unexpected: %s %.200q", i+1, count, m.Reason, m.Rest)
		}
	}
	return nil
}

func publishMany(publisher *wire.Conn, events uint64) error {
	var burst []byte
	for id := range events {
		burst = publisher.Publish(burst, id+1)
	}
	return publisher.Send(burst)
}

func (s NeighborSpec) compressedEvents() ([]task, error) {
	const events = 15
	publisher, subscribers, err := s.connect(wire.RawJSON, wire.DeflatedWeb, 250, wire.Payload{Records: 7})
	if err != nil {
		return nil, err
	}
	tasks := []task{func() error { return publishMany(publisher, events) }}
	for _, subscriber := range subscribers {
		if err := subscriber.Ask(subscriber.Subscribe(nil)); err != nil {
			return nil, err
		}
		tasks = append(tasks, func() error { return expect(subscriber, wire.Event, events) })
	}
	return tasks, nil
}

func (s NeighborSpec) largeResults() ([]task, error) {
	payload := wire.Payload{Doubles: 111_000}
	callee, callers, err := s.connect(wire.Raw, wire.RawJSON, 8, payload)
	if err != nil {
		return nil, err
	}
	result := payload.MessagePack()
	tasks := []task{func() error { return answerWith(callee, result, len(callers)) }}
	for i, caller := range callers {
		small, err := wire.NewCodec(s.counterpart(wire.RawJSON), i+1, wire.Payload{Size: 16}, "")
		if err != nil {
			return nil, err
		}
		tasks = append(tasks, func() error {
			if err := caller.Send(small.Call(nil, 1)); err != nil {
				return err
			}
			return expect(caller, wire.Result, 1)
		})
	}
	return tasks, callee.Ask(callee.Serve(nil))
}

func answerWith(callee *wire.Conn, result []byte, calls int) error {
	for range calls {
		call, err := callee.Next()
		if err != nil {
			return err
		}
		call.Rest = result
		if err := callee.Send(callee.Answer(nil, &call)); err != nil {
			return err
		}
	}
	return nil
}

// replays prepares the load Replays: subscribers catch up on missed events while a publisher sends 50 more each second.
func (s NeighborSpec) replays() ([]task, error) {
	publisher, subscribers, err := s.connect(wire.RawJSON, wire.RawJSON, 100, wire.Payload{Records: 1})
	if err != nil {
		return nil, err
	}
	markStart := s.savePosition
	if s.NATS {
		markStart = func() (resumer, error) { return s.createConsumers(len(subscribers)) }
	}
	resume, err := markStart()
	if err != nil {
		return nil, err
	}
	finished := make(chan struct{}, len(subscribers))
	tasks := []task{func() error {
		for len(finished) < len(subscribers) {
			if err := publishMany(publisher, 1); err != nil {
				return err
			}
			time.Sleep(20 * time.Millisecond)
		}
		return nil
	}}
	for i, subscriber := range subscribers {
		tasks = append(tasks, func() error {
			defer func() { finished <- struct{}{} }()
			if err := resume(subscriber, i); err != nil {
				return err
			}
			return expect(subscriber, wire.Event, MissedEvents)
		})
	}
	return tasks, publishMany(publisher, MissedEvents)
}

// resumer starts the replay for the subscriber with an index.
type resumer func(subscriber *wire.Conn, index int) error

var positionDetail = regexp.MustCompile(`"_position":"([^"]+)"`)

// follow subscribes from a position in the event history, and returns the position in the router's start notice.
func follow(subscriber *wire.Conn, position string) (string, error) {
	if err := subscriber.Ask(wire.Resume(position)); err != nil {
		return "", err
	}
	notice, err := subscriber.Next()
	if err != nil {
		return "", err
	}
	found := positionDetail.FindSubmatch(notice.Rest)
	if found == nil {
		return "", fmt.Errorf("the first event has no position: %.200q", notice.Rest)
	}
	return string(found[1]), nil
}

func (s NeighborSpec) savePosition() (resumer, error) {
	first, _, err := s.connect(wire.RawJSON, wire.RawJSON, 0, wire.Payload{Records: 1})
	if err != nil {
		return nil, err
	}
	defer first.Close()
	position, err := follow(first, "")
	return func(subscriber *wire.Conn, _ int) error {
		_, err := follow(subscriber, position)
		return err
	}, err
}

// createConsumers creates a stream in memory with push consumers, each of which starts when its subject gets a subscriber.
func (s NeighborSpec) createConsumers(count int) (resumer, error) {
	conn, err := nats.Connect("nats://" + s.Addresses[wire.NATS][1])
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	js, err := conn.JetStream(nats.MaxWait(time.Second))
	if err != nil {
		return nil, err
	}
	stream := &nats.StreamConfig{
		Name: "history", Subjects: []string{wire.Topic}, Storage: nats.MemoryStorage, Placement: &nats.Placement{Tags: []string{ReceiversTag}},
	}
	_, err = js.AddStream(stream)
	// Retry, because AddStream fails until the servers have elected a leader.
	for end := time.Now().Add(20 * time.Second); err != nil && time.Now().Before(end); {
		time.Sleep(100 * time.Millisecond)
		_, err = js.AddStream(stream)
	}
	if err != nil {
		return nil, fmt.Errorf("creating the stream: %w", err)
	}
	for i := range count {
		name := fmt.Sprint("reader", i)
		_, err := js.AddConsumer(stream.Name, &nats.ConsumerConfig{Durable: name, DeliverSubject: name, AckPolicy: nats.AckNonePolicy})
		if err != nil {
			return nil, fmt.Errorf("creating a consumer: %w", err)
		}
	}
	return func(subscriber *wire.Conn, index int) error {
		return subscriber.Send(fmt.Appendf(nil, "SUB reader%d 3\r\n", index))
	}, nil
}
