package link

import (
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// runSlowPair runs both ends of a link with simulated TCP states. The observer receives nothing from the slow side
// while deaf is set.
func runSlowPair(t *testing.T, throttled, deaf *atomic.Bool, prepare func(slow *Link)) (slow, observer *Link) {
	stopped := time.Now().Add(time.Second)
	slow, observer = linkPair(func(c net.Conn) net.Conn {
		return &kernelConn{Conn: c, deaf: deaf, stopped: stopped, acknowledges: true}
	})
	slow.control.conn = &kernelConn{Conn: slow.control.conn, deaf: new(atomic.Bool)}
	prepare(slow)
	handler := noopHandler(func(time.Time) {})
	handler.Throttled = throttled.Load
	var running sync.WaitGroup
	running.Go(func() { _ = slow.Run(handler) })
	running.Go(func() { _ = observer.Run(noopHandler(func(time.Time) {})) })
	t.Cleanup(func() {
		observer.Close(ErrClosed)
		running.Wait()
	})
	return slow, observer
}

func TestLinkStandsWhileTheOtherSideIsPatient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var throttled, deaf atomic.Bool
		throttled.Store(true)
		slow, observer := runSlowPair(t, &throttled, &deaf, func(*Link) {})
		time.Sleep(time.Second)
		deaf.Store(true)
		time.Sleep(slowGracePeriod - 2*HeartbeatInterval)
		left := time.Until(slow.PatientUntil())
		if left <= 0 {
			t.Fatal("PatientUntil is in the past, want the grace period to continue")
		}
		time.Sleep(left)
		if observer.isClosed() || slow.PatientUntil().After(time.Now()) {
			t.Errorf("link closed: %t, grace period left: %v; want an open link and no time left", observer.isClosed(), time.Until(slow.PatientUntil()))
		}
	})
}

func TestPatienceNeedsAnAnnouncementThatIsHeeded(t *testing.T) {
	for _, name := range []string{"heeded", "relayed", "no TCP state", "unconfirmed", "withdrawn", "closed"} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var throttled, deaf atomic.Bool
				slow, _ := runSlowPair(t, &throttled, &deaf, func(slow *Link) {
					switch name {
					case "relayed":
						slow.RelayedBy = "c"
					case "no TCP state":
						slow.control.conn = slow.control.conn.(*kernelConn).Conn
					}
				})
				time.Sleep(time.Second)
				deaf.Store(name == "unconfirmed")
				throttled.Store(true)
				time.Sleep(2 * HeartbeatInterval)
				throttled.Store(name != "withdrawn")
				time.Sleep(2 * CheckInterval)
				if name == "closed" {
					slow.Close(ErrClosed)
				}
				if patient := slow.PatientUntil().After(time.Now()); patient != (name == "heeded") {
					t.Errorf("the peer's grace period applies = %t, want %t", patient, !patient)
				}
			})
		})
	}
}
