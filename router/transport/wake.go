package transport

import (
	"errors"
	"time"
)

// ErrWoken is returned by ReadMessage because of Wake. The next call continues reading.
var ErrWoken = errors.New("the goroutine that reads was woken")

// Wake implements Conn.
func (cn *conn) Wake() {
	cn.out.mu.Lock()
	defer cn.out.mu.Unlock()
	if !cn.closing.Load() {
		cn.woken.Store(true)
		_ = cn.nc.SetReadDeadline(time.Unix(1, 0))
	}
}
