package sendqueue_test

import (
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A link survives while results wait a long time for conversion. The test blocks the encoders for longer than a link may stay
// unread, as if other sessions' conversions came first.
func TestResultsThatWaitForConversionBreakNoLink(t *testing.T) {
	const longerThanALinkWaits = 13 * time.Second
	for _, test := range []struct {
		name string
		// Each caller makes the given number of calls, whose results have size bytes.
		callers, calls, size int
		// leaving is the number of callers that disconnect while their results wait.
		leaving int
	}{
		{name: "many callers fill half of limits.memory", callers: 200, calls: 1, size: 100 << 10},
		{name: "one caller's small results fill its queue", callers: 1, calls: 150, size: len(beyondBound)},
		{name: "a caller with a full queue leaves", callers: 2, calls: 120, size: len(beyondBound), leaving: 1},
	} {
		t.Run(test.name, func(t *testing.T) {
			withLinkFixture(t, converting, func(t *testing.T, l *linkFixture) {
				result := strings.Repeat("x", test.size)
				l.register(l.sender, "fetch", nil, func(m *wamptest.Message) { l.sender.Yield(m, result) })
				var callers []*wamptest.Client
				for range test.callers {
					callers = append(callers, l.join(converting))
				}
				release := holdEncoders(t)
				answers := map[*wamptest.Client][]<-chan *wamptest.Message{}
				for _, caller := range callers {
					for range test.calls {
						answers[caller] = append(answers[caller], caller.StartCall("fetch"))
					}
				}
				l.expect()
				for _, caller := range callers[:test.leaving] {
					caller.Kill()
				}
				time.Sleep(longerThanALinkWaits)
				l.expectFreeLink()
				release()
				for _, caller := range callers[test.leaving:] {
					for _, answer := range answers[caller] {
						if _, err := caller.Await(answer); err != nil {
							t.Fatalf("a call failed with %v, want its result", err)
						}
					}
				}
			})
		})
	}
}

// reportingConn is a connection that reports its send buffer, so that its session can queue messages.
type reportingConn struct{ *wamptest.Conn }

func (reportingConn) Output() transport.Output { return transport.UnbufferedOutput() }

// queueWithLowMemory returns a function that queues a result of the given size for a session whose router is short of
// memory, and a function that frees that memory. The session converts nothing until the test ends.
func queueWithLowMemory(t *testing.T) (send func(via *backlog.Via, size int), free func()) {
	const limit = 100 << 20
	memory := budget.New(limit, nil)
	memory.Force(limit)
	s := session.NewRequest(t.Context(), session.Config{Memory: memory}, reportingConn{wamptest.NewConn(wamp.JSON)})
	s.Admitted("realm1", auth.Identity{}, nil)
	t.Cleanup(s.AwaitDeferred)
	holdEncoders(t)
	send = func(via *backlog.Via, size int) {
		payload := wamp.MustPayload(wamp.MessagePack, []any{strings.Repeat("x", size)}, nil)
		if err := s.Defer(via, session.Deferred{Type: wamp.Result, Request: 1, Payload: payload}); err != nil {
			t.Errorf("queueing a result: %v", err)
		}
	}
	return send, func() { memory.Give(limit) }
}

func TestLinkReaderWaitsAtTheLimitInProportionToTheMessage(t *testing.T) {
	for size, want := range map[int]time.Duration{128 << 10: time.Second / 8, 512 << 10: time.Second / 2, 2 << 20: time.Second} {
		synctest.Test(t, func(t *testing.T) {
			send, _ := queueWithLowMemory(t)
			var via backlog.Via
			via.SetLinkReader()
			var waited atomic.Int64
			go func() {
				began := time.Now()
				send(&via, size)
				waited.Store(int64(time.Since(began)))
			}()
			time.Sleep(time.Minute)
			if got := time.Duration(waited.Load()).Round(time.Millisecond); got != want {
				t.Errorf("the reader went on with a result of %d bytes after %v (0s if never), want %v", size, got, want)
			}
		})
	}
}

// A local sender resumes as soon as other sessions free memory, because it may hold a lock that a link's reader needs.
func TestLocalSenderWaitsAtTheLimitUntilMemoryIsFree(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		send, free := queueWithLowMemory(t)
		var returned atomic.Bool
		go func() {
			send(&backlog.Via{}, 300<<10)
			returned.Store(true)
		}()
		time.Sleep(time.Minute)
		if returned.Load() {
			t.Fatal("the sender went on although memory is short, want it to wait")
		}
		free()
		time.Sleep(time.Second)
		synctest.Wait()
		if !returned.Load() {
			t.Error("the sender still waits a second after other sessions have freed the memory, want it to go on")
		}
	})
}

// limitedConn is a connection with a small send buffer, whose client has read everything.
type limitedConn struct{ *wamptest.Conn }

func (limitedConn) Output() transport.Output {
	return transport.Output{SoftLimit: 256 << 10, HardLimit: 4 << 20}
}

// The sender of a large call holds a permit that the realm's other callers need. So the time that it has waited for the permit
// counts toward its wait for the callee's queue.
func TestCallWaitsForAQueueAtMostASecondAfterItWasRead(t *testing.T) {
	const size = 400 << 10
	for sinceRead, want := range map[time.Duration]time.Duration{0: time.Second, time.Second / 4: 3 * time.Second / 4, time.Minute: 0} {
		synctest.Test(t, func(t *testing.T) {
			s := session.NewRequest(t.Context(), session.Config{}, limitedConn{wamptest.NewConn(wamp.JSON)})
			s.Admitted("realm1", auth.Identity{}, nil)
			t.Cleanup(s.AwaitDeferred)
			holdEncoders(t)
			payload := wamp.MustPayload(wamp.MessagePack, []any{strings.Repeat("x", size)}, nil)
			for range 2 {
				must.Succeed(t, s.Defer(nil, session.Deferred{Type: wamp.Result, Request: 1, Payload: payload}))
			}

			var via backlog.Via
			via.Now() // records when the call was read
			time.Sleep(sinceRead)
			began := time.Now()
			if !s.FullFor(&via, size) {
				t.Error("the queue has room for the call, want it to be full")
			}
			if got := time.Since(began); got != want {
				t.Errorf("a call that was read %v ago waited %v, want %v", sinceRead, got, want)
			}
		})
	}
}
