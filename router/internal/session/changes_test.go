package session

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestSettleWaitsForChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := New(t.Context(), Config{}, wamptest.NewConn(wamp.JSON))
		waited := func() time.Duration {
			began := time.Now()
			s.AwaitChanges()
			return time.Since(began)
		}
		if took := waited(); took != 0 {
			t.Errorf("AwaitChanges without pending changes took %v, want 0", took)
		}
		s.BeginChange()
		s.BeginChange()
		time.AfterFunc(10*time.Millisecond, s.EndChange)
		time.AfterFunc(30*time.Millisecond, s.EndChange)
		if took := waited(); took != 30*time.Millisecond {
			t.Errorf("waited %v, want 30ms", took)
		}
		s.BeginChange() // this change stays unconfirmed until the wait has timed out
		if took := waited(); took != routingChangeTimeout {
			t.Errorf("waited %v, want %v", took, routingChangeTimeout)
		}
		if took := waited(); took != 0 {
			t.Errorf("AwaitChanges after a timeout took %v, want 0", took)
		}
		s.EndChange()
		s.BeginChange()
		time.AfterFunc(time.Millisecond, s.EndChange)
		if took := waited(); took != time.Millisecond {
			t.Errorf("waited %v, want 1ms", took)
		}
	})
}
