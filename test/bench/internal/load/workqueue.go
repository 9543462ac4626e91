package load

import (
	"context"
	"errors"
	"fmt"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/wamp-operator/wamp-operator/test/bench/internal/wire"
)

// createWorkQueue creates an empty in-memory work queue at a nats-server. It replaces that of an earlier round, whose open
// pull requests would give a callee a second message.
func createWorkQueue(address string, callees int) error {
	conn, err := nats.Connect("nats://" + address)
	if err != nil {
		return err
	}
	defer conn.Close()
	js, err := jetstream.New(conn)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), propagation)
	defer cancel()
	if err := js.DeleteStream(ctx, wire.Stream); err != nil && !errors.Is(err, jetstream.ErrStreamNotFound) {
		return fmt.Errorf("deleting the stream: %w", err)
	}
	stream, err := js.CreateStream(ctx, jetstream.StreamConfig{
		Name: wire.Stream, Subjects: []string{wire.Procedure}, Retention: jetstream.WorkQueuePolicy, Storage: jetstream.MemoryStorage,
	})
	if err != nil {
		return fmt.Errorf("creating the stream: %w", err)
	}
	const unlimited = -1
	_, err = stream.CreateConsumer(ctx, jetstream.ConsumerConfig{
		Durable: wire.Consumer, AckPolicy: jetstream.AckExplicitPolicy, MemoryStorage: true, MaxWaiting: callees, MaxAckPending: unlimited,
	})
	if err != nil {
		return fmt.Errorf("creating the consumer: %w", err)
	}
	return nil
}
