package broker

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/position"
	"github.com/wamp-operator/wamp-operator/router/internal/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestEventThatNeverArrivesCausesAGapNotice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := remembering(HistoryRule{URI: topicURI, Limit: 10})
		c := join(t, b, wamp.JSON)
		c.subscribe(topicURI, map[string]any{position.Key: ""})
		synctest.Wait()
		c.conn.Sent()

		missing := b.clock.next()
		b.Event(&cluster.Event{
			Topic: topicURI, Stamp: b.clock.next(), Publication: 2,
			Options: wamp.MustDict(wamp.CBOR, map[string]any{originOption: 7, previousOption: missing}),
		})
		if sent := c.conn.Sent(); len(sent) != 0 {
			t.Fatalf("sent %v while an earlier event is missing", types(sent))
		}

		time.Sleep(holeWait)
		synctest.Wait()
		sent := c.conn.Sent()
		if len(sent) != 2 || wamptest.Details(sent[0])[position.NoticeKey] != position.Gap || sent[1].Publication != 2 {
			t.Fatalf("sent %v, want a gap notice and then the event", types(sent))
		}
	})
}
