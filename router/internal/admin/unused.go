package admin

import (
	"context"
	"net"
	"net/http"
	"sync"
)

// closeUnused returns a hook for http.Server.ConnState. When ctx ends, it closes the connections that have sent no request,
// such as a browser's spare one. Shutdown would wait 5 s for them.
func closeUnused(ctx context.Context) func(net.Conn, http.ConnState) {
	var mu sync.Mutex
	stops := map[net.Conn]func() bool{}
	return func(conn net.Conn, state http.ConnState) {
		mu.Lock()
		defer mu.Unlock()
		if state == http.StateNew {
			stops[conn] = context.AfterFunc(ctx, func() { _ = conn.Close() })
		} else if stop, found := stops[conn]; found {
			stop()
			delete(stops, conn)
		}
	}
}
