package cluster

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/link"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

func TestLinkIsCheckedWhileItLacksAConfirmation(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := &registry.Member{}
		expect := func(want bool, state string) {
			t.Helper()
			got := needsLinkCheck(m, registry.MonotonicNanos(time.Now()))
			if got != want {
				t.Errorf("%s: needsLinkCheck = %t, want %t", state, got, want)
			}
		}
		expect(false, "no link")
		var current registry.Link = &nodeLink{Link: &link.Link{UpSince: time.Now()}}
		m.Link.Store(&current)
		expect(false, "a link that is not in use yet")
		m.Up.Store(true)
		expect(true, "a new link")
		time.Sleep(checkLinkUntil)
		expect(false, "a link that was never confirmed")
		m.LastConfirmed.Store(registry.MonotonicNanos(time.Now()))
		expect(false, "a recent confirmation")
		time.Sleep(checkLinkAfter + time.Millisecond)
		expect(true, "a late confirmation")
		time.Sleep(checkLinkUntil)
		expect(false, "a broken control connection")
	})
}
