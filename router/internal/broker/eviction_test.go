package broker

import (
	"testing"
	"testing/synctest"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/fanout"
)

// congestedRealm is a fake cluster in which events stay queued at another replica until the test confirms them.
type congestedRealm struct {
	realm
	outbox fanout.Outbox
	sent   chan fanout.Header
}

func (c *congestedRealm) Publish(e *events.Event) {
	c.outbox.Send(e.Publisher, nil, "realm1", fanout.Cost{Subscribers: 1000}, func(h fanout.Header) { c.sent <- h })
}

func TestKillerWaitsForAQueuedEviction(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		link := &congestedRealm{sent: make(chan fanout.Header, 1)}
		returned := make(chan bool, 1)
		go func() {
			returned <- New(Config{Name: "realm1", Realm: link}).Evict(Eviction{AuthID: "ann"}) == nil
		}()
		synctest.Wait()
		if len(returned) > 0 {
			t.Error("Evict returned before the eviction was delivered, so the caller's next message can overtake it")
		}
		link.outbox.Confirm("realm1", (<-link.sent).Position)
		synctest.Wait()
		if len(returned) == 0 {
			t.Error("Evict still blocks after the eviction was delivered")
		}
	})
}
