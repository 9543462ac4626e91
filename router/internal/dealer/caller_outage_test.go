package dealer

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The router retries a call that was lost in an outage for as long as the caller's library would. In this test, the call is lost
// once and each retry is declined.
func TestOutageIsRetriedAsLongAsTheCallerWould(t *testing.T) {
	for name, c := range map[string]struct {
		otherLibrary, noHash, crash bool
		timeout, declared, want     time.Duration
	}{
		"no timeout":                         {want: 10 * time.Second},
		"short timeout":                      {timeout: 3 * time.Second, want: 3 * time.Second},
		"long timeout":                       {timeout: time.Minute, want: time.Minute},
		"short declared timeout":             {declared: 3 * time.Second, want: 3 * time.Second},
		"long declared timeout":              {declared: time.Hour, want: 10 * time.Second},
		"requested and declared timeouts":    {timeout: time.Hour, declared: time.Minute, want: time.Minute},
		"library that does not repeat calls": {otherLibrary: true, timeout: time.Minute},
		"call without retries":               {noHash: true, timeout: time.Minute},
		"crash of a callee":                  {crash: true, timeout: time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := newLossyCaller(t, registry.Idempotent)
				conn := wamptest.NewConn(wamp.MessagePack)
				hello := map[string]any{"authextra": map[string]any{"repeats_calls": !c.otherLibrary}}
				l.joined = joinWithDetails(t, l.dealer, conn, conn, hello)
				l.realm.timeout = c.declared
				l.dealer.SetHasTimeouts(true)
				began := time.Now()
				ended := make(chan time.Duration, 1)
				l.realm.again = func(again *calls.Call) {
					if again.Lost != 1 {
						t.Errorf("the call counts as lost %d times, want once", again.Lost)
					}
					again.Caller.Answer(&calls.Answer{Error: wamp.ErrCanceled, Declined: true})
					if !again.Caller.Open() {
						ended <- time.Since(began)
					}
				}
				options := map[string]any{"timeout": c.timeout.Milliseconds()}
				if !c.noHash {
					options[transactionHash] = "a"
				}
				l.call(options)
				if c.crash {
					l.lose()
				} else {
					l.first.Answer(lostInOutage())
				}
				if took := <-ended; took > c.want || took < c.want-time.Second {
					t.Errorf("the call failed after %v, want about %v", took, c.want)
				}
				if sent := conn.Sent(); len(sent) != 1 || sent[0].URI != wamp.ErrCanceled {
					t.Errorf("the caller got %v, want %s", sent, wamp.ErrCanceled)
				}
				if used := l.first.Memory().Used(); used != 0 {
					t.Errorf("%d bytes are still reserved, want 0", used)
				}
			})
		})
	}
}
