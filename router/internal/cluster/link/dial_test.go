package link

import (
	"context"
	"io"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

type dialFunc func(context.Context) (net.Conn, error)

func (f dialFunc) Dial(ctx context.Context, _ string) (net.Conn, error) { return f(ctx) }

func TestDialSucceedsSoonAfterAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const outage = 250 * time.Millisecond
		began := time.Now()
		conn, err := dialWithin(t.Context(), dialFunc(func(ctx context.Context) (net.Conn, error) {
			if time.Since(began) < outage {
				<-ctx.Done()
				return nil, ctx.Err()
			}
			near, _ := net.Pipe()
			return near, nil
		}), "")
		if took := time.Since(began); conn == nil || took > outage+RedialInterval {
			t.Errorf("the dial ended after %v with the error %v, want a connection within %v", took, err, outage+RedialInterval)
		}
	})
}

// On a slow path several attempts succeed, and only the first connection may stay open.
func TestDialClosesSurplusConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var open atomic.Int32
		conn, err := dialWithin(t.Context(), dialFunc(func(context.Context) (net.Conn, error) {
			time.Sleep(7 * RedialInterval / 2)
			near, far := net.Pipe()
			open.Add(1)
			go func() {
				_, _ = io.Copy(io.Discard, far)
				open.Add(-1)
			}()
			return near, nil
		}), "")
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		time.Sleep(DialWait)
		if got := open.Load(); got != 1 {
			t.Errorf("%d connections are open, want 1", got)
		}
	})
}
