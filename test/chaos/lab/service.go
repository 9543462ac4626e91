package lab

import (
	"context"
	"io"
	"math/rand/v2"
	"net"
	"slices"
)

// Balance passes each connection of ln to a random replica that is ready, as a Service does. It returns
// at once. Lab.Close closes ln.
func (l *Lab) Balance(ln net.Listener) {
	context.AfterFunc(l.open, func() { _ = ln.Close() })
	go func() {
		for {
			conn, err := ln.Accept()
			if err != nil {
				return
			}
			go l.forward(conn)
		}
	}()
}

func (l *Lab) forward(client net.Conn) {
	defer func() { _ = client.Close() }()
	ready := slices.DeleteFunc(slices.Clone(l.Replicas), func(r *Replica) bool {
		s := r.State()
		return s == nil || !s.Ready
	})
	if len(ready) == 0 {
		return
	}
	router, err := l.Dial(l.open, "tcp", ready[rand.IntN(len(ready))].Address)
	if err != nil {
		return
	}
	go func() {
		_, _ = io.Copy(router, client)
		_ = router.Close()
	}()
	_, _ = io.Copy(client, router)
}
