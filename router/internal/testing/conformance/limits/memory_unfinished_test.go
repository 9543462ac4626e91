package limits_test

import (
	"bytes"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// A hundred clients that each send most of a 15 MB message, before or after login, do not exhaust a router's memory. Other
// clients get their answers meanwhile.
func TestUnfinishedMessagesDoNotFillARouter(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	const clients, promised, sent, limit = 100, 15<<20 + 1000, 15 << 20, 32 << 20
	for name, opening := range map[string]string{
		"HELLO": "\x7f\xf2\x00\x00" + string([]byte{0, promised >> 16, promised >> 8 & 0xff, promised & 0xff}) + "\x93\x01\xda\xff\xff",
		"CALL":  suite.Hello + string([]byte{0, promised >> 16, promised >> 8 & 0xff, promised & 0xff}) + "\x95\x30\x01\x80\xa5com.x\x91\xc6\x00\xf0\x00\x00",
	} {
		t.Run(name, func(t *testing.T) {
			dev := suite.Limited(t, v1alpha1.RouterLimits{
				Memory: new(resource.MustParse("32Mi")), HandshakeTimeout: &metav1.Duration{Duration: 3 * time.Second}, // The callee and the caller must join within this timeout.
			})
			r := dev.Routers[0]
			callee, caller := suite.Join(t, dev, 0), suite.Join(t, dev, 0)
			if _, err := callee.Register(suite.URI, nil, func(m *wamptest.Message) { callee.Yield(m, "still here") }); err != nil {
				t.Fatal(err)
			}
			chunk := bytes.Repeat([]byte("x"), 1<<20)
			start, before := heldMemory(), suite.ClientMemory(t, r)
			var hostile sync.WaitGroup
			var took atomic.Int64
			for range clients {
				nc, err := net.Dial("tcp", r.Address())
				if err != nil {
					t.Fatal(err)
				}
				defer nc.Close()
				_ = nc.SetDeadline(time.Now().Add(5 * time.Second)) // The deadline limits how long the clients keep sending.
				hostile.Go(func() {
					_, err := io.WriteString(nc, opening)
					for n := 0; err == nil && n < sent; n += len(chunk) {
						_, err = nc.Write(chunk)
						took.Add(int64(len(chunk)))
					}
					_, _ = io.Copy(io.Discard, nc)
					_ = nc.Close()
				})
			}
			over := make(chan struct{})
			go func() { hostile.Wait(); close(over) }()
			var most uint64
			for waiting := true; waiting; {
				select {
				case <-over:
					waiting = false
				default:
				}
				for range 10 {
					if got := suite.Who(t, caller); got != "still here" {
						t.Fatalf("the good caller got %v, want %q", got, "still here")
					}
				}
				if now := heldMemory(); now > start {
					most = max(most, now-start)
				}
				if n := suite.ClientMemory(t, r); n > 1.25*limit+promised { // one message may exceed the limit
					t.Fatalf("%.0f bytes are kept for clients, want at most %.0f", n, 1.25*limit+promised)
				}
			}
			t.Logf("%d MiB sent, at most %d MiB held", took.Load()>>20, most>>20)
			if most > 4*limit { // The bound allows for uncollected garbage.
				t.Errorf("%d MiB were held for clients, want at most %d", most>>20, 4*limit>>20)
			}
			suite.Eventually(t, "the memory is back", func() bool { return suite.ClientMemory(t, r) == before && heldMemory() < start+8<<20 })
		})
	}
}
