package broker

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// realmWithSession is a realm that lists one open session.
type realmWithSession struct {
	*realm
	open wamp.ID
}

func (r realmWithSession) Session(id wamp.ID) (registry.SessionInfo, bool) {
	return registry.SessionInfo{}, id == r.open
}

func TestOnlyTheStateOfAYoungOpenSessionIsNewer(t *testing.T) {
	const (
		open  wamp.ID = 2
		ended wamp.ID = 3
	)
	for name, test := range map[string]struct {
		session wamp.ID
		age     time.Duration
		newer   bool
	}{
		"open session that joined recently":              {session: open, newer: true},
		"ended session":                                  {session: ended},
		"open session older than the suppression window": {session: open, age: testamentSuppressionWindow},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := New(Config{Name: "realm1", Realm: realmWithSession{&realm{}, open}})
				eventOf := func(by publisherIdentity) *events.Event {
					return &events.Event{Topic: topicURI, Stamp: 1, Publication: 1, Options: by.addTo(wamp.MustDict(wamp.JSON, retain))}
				}
				joined := uint64(time.Now().Add(-test.age).UnixMicro())
				b.Keep(eventOf(publisherIdentity{session: test.session, authIDHash: 1, joinedAt: joined}))
				testament := eventOf(publisherIdentity{session: 1, authIDHash: 1, joinedAt: joined - 1, publishedByRouter: true})
				if newer := b.retainedByNewerSession(testament) != nil; newer != test.newer {
					t.Errorf("the state outranks the testament: %t, want %t", newer, test.newer)
				}
			})
		})
	}
}
