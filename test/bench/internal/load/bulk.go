package load

import (
	"errors"
	"fmt"
	"os"
	"sync/atomic"
)

// bulkBurst is the number of events in one write.
const bulkBurst = 2000

// bulk holds the publishers that Spec.Bulk asks for. Each writes prepared bytes from its own goroutine, so it does not
// delay the generator's event loop and uses little CPU.
type bulk struct {
	sockets []*os.File
	ended   chan error // receives one result for each socket
	events  atomic.Uint64
}

func (g *generator) startBulk() (*bulk, error) {
	b := &bulk{ended: make(chan error, g.spec.Bulk)}
	for i := range g.spec.Bulk {
		conn, err := g.dial(g.spec.Callees+g.spec.Callers+i, g.spec.CallerAddress)
		if err != nil {
			return nil, err
		}
		var burst []byte
		for id := range uint64(bulkBurst) {
			burst = conn.Publish(burst, id+1)
		}
		fd, _, err := conn.Detach()
		if err != nil {
			return nil, err
		}
		socket := os.NewFile(uintptr(fd), "socket")
		b.sockets = append(b.sockets, socket)
		go func() { b.ended <- b.publish(socket, burst) }()
	}
	return b, nil
}

// publish repeats a burst until the socket is closed.
func (b *bulk) publish(socket *os.File, burst []byte) error {
	for {
		_, err := socket.Write(burst)
		switch {
		case errors.Is(err, os.ErrClosed):
			return nil
		case err != nil:
			return fmt.Errorf("publishing in bulk: %w", err)
		}
		b.events.Add(bulkBurst)
	}
}

// stop closes the publishers. It returns an error if the server has disconnected any of them.
func (b *bulk) stop() (err error) {
	for _, socket := range b.sockets {
		err = errors.Join(err, socket.Close(), <-b.ended)
	}
	return err
}
