package broker

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// splitRealm is a fake cluster from which a router can be absent.
type splitRealm struct {
	realm
	absentSince time.Time
}

func (r *splitRealm) AbsentSince() time.Time { return r.absentSince }

func TestFullRevocationLogKeepsWhatAnAbsentRouterNeeds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &splitRealm{}
		b := New(Config{Name: "realm1", Realm: r})
		applied := 0
		b.OnEviction(func(Eviction) { applied++ })
		kill := Eviction{AuthID: "ann", Message: strings.Repeat("x", maxRevocationBytes/4)} // three of them fit
		evict := func(want string) {
			t.Helper()
			time.Sleep(2 * absenceMargin)
			got := ""
			if err := b.Evict(kill); err != nil {
				got = err.URI
			}
			if got != want {
				t.Fatalf("kill %d got the error %q, want %q", applied, got, want)
			}
		}
		evict("")
		first := b.revocations.all()[0]
		for range 3 {
			evict("")
		}
		b.Keep(first.copyEvent())
		if applied != 4 {
			t.Errorf("%d kills were applied, want 4, and not the copy of the dropped one", applied)
		}

		r.absentSince = time.Now().Add(2 * absenceMargin)
		for range 3 {
			evict("")
		}
		evict(wamp.ErrUnavailable)
		r.absentSince = time.Time{}
		evict("")
		if applied != 9 {
			t.Errorf("%d kills were applied, want all 9", applied)
		}
	})
}
