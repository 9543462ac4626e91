package broker

import (
	"fmt"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// bareConn encodes messages and discards them, like a connection whose peer reads at once.
type bareConn struct {
	*wamptest.Conn
	buf []byte
}

func (c *bareConn) Send(m *wamp.Message) error {
	c.buf = wamp.Append(c.buf[:0], c.Format(), m)
	return nil
}

func (c *bareConn) SendShared(_ *backlog.Via, m *transport.Shared) error {
	c.buf = append(c.buf[:0], m.Encoded...)
	return nil
}

func (c *bareConn) SendVia(_ *backlog.Via, m *wamp.Message) error { return c.Send(m) }

func (c *bareConn) Full() bool { return false }

func bareJoin(b testing.TB, broker *Broker, f wamp.Format) *joined {
	b.Helper()
	conn := wamptest.NewConn(f)
	return joinOver(b, broker, &bareConn{Conn: conn}, conn, wamptest.Hello("realm1", f), role("all"))
}

// discardingRealm is a realm without other replicas. It discards publications.
type discardingRealm struct{ realm }

func (*discardingRealm) Publish(*events.Event) {}

// BenchmarkPublish measures one PUBLISH to many subscribers, in memory. Each subscriber must cost only a copy, and no allocation.
func BenchmarkPublish(b *testing.B) {
	payload := wamp.MustPayload(wamp.MessagePack, []any{"sixteen bytes ..."}, nil)
	for _, n := range []int{0, 1, 10, 1000} {
		b.Run(fmt.Sprintf("subscribers=%d", n), func(b *testing.B) {
			broker := New(Config{Name: "realm1", Realm: &discardingRealm{}})
			for range n {
				bareJoin(b, broker, wamp.MessagePack).Subscribe(&wamp.Message{Type: wamp.Subscribe, Request: 1, URI: topicURI})
			}
			publisher := bareJoin(b, broker, wamp.MessagePack)
			m := &wamp.Message{Type: wamp.Publish, URI: topicURI, Payload: payload}
			b.ReportAllocs()
			for b.Loop() {
				m.Request++
				publisher.Publish(m)
			}
			if n > 0 {
				b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*n), "ns/event")
			}
		})
	}
}

// BenchmarkPublishToPatterns measures a PUBLISH that matches one of many subscribed patterns.
func BenchmarkPublishToPatterns(b *testing.B) {
	for _, n := range []int{1, 1000} {
		b.Run(fmt.Sprintf("patterns=%d", n), func(b *testing.B) {
			broker := New(Config{Name: "realm1", Realm: &discardingRealm{}})
			c := bareJoin(b, broker, wamp.MessagePack)
			for i := range n {
				c.listen(fmt.Sprintf("com.p%d.", i), map[string]any{"match": "prefix"})
				c.listen(fmt.Sprintf("com..p%d", i), map[string]any{"match": "wildcard"})
			}
			publisher := bareJoin(b, broker, wamp.MessagePack)
			m := &wamp.Message{Type: wamp.Publish, URI: "com.p0.x", Payload: wamp.MustPayload(wamp.MessagePack, []any{"sixteen bytes ..."}, nil)}
			b.ReportAllocs()
			for b.Loop() {
				m.Request++
				publisher.Publish(m)
			}
		})
	}
}

// fullHistory returns a broker whose history has the largest limit and is full, and a function that publishes one more event.
func fullHistory(b *testing.B, topics int, options map[string]any) (*Broker, func()) {
	const limit = 100_000
	broker := New(Config{Name: "realm1", Realm: &discardingRealm{}})
	broker.SetHistory([]HistoryRule{{URI: "com.", Match: wamp.Prefix, Limit: limit}})
	uris := make([]string, topics)
	for i := range uris {
		uris[i] = fmt.Sprint("com.device.", i)
	}
	publisher := bareJoin(b, broker, wamp.JSON)
	m := &wamp.Message{Type: wamp.Publish, Dict: wamp.MustDict(wamp.JSON, options), Payload: wamp.MustPayload(wamp.JSON, []any{"an order"}, nil)}
	publish := func() {
		m.Request++
		m.URI = uris[int(m.Request)%topics]
		publisher.Publish(m)
	}
	for range limit {
		publish()
	}
	return broker, publish
}

var benchAudiences = map[string]map[string]any{"all": {}, "role": {"eligible_authrole": []any{"all"}}}

// BenchmarkEviction measures a PUBLISH that evicts an event from a full history.
func BenchmarkEviction(b *testing.B) {
	for audience, options := range benchAudiences {
		for _, topics := range []int{1, 10_000} {
			b.Run(fmt.Sprintf("audience=%s/topics=%d", audience, topics), func(b *testing.B) {
				_, publish := fullHistory(b, topics, options)
				b.ReportAllocs()
				for b.Loop() {
					publish()
				}
			})
		}
	}
}

// BenchmarkUnread measures the cost of renewing a lease when the job's backlog is a whole history.
func BenchmarkUnread(b *testing.B) {
	for audience, options := range benchAudiences {
		b.Run("audience="+audience, func(b *testing.B) {
			broker, _ := fullHistory(b, 1, options)
			reader := bareJoin(b, broker, wamp.JSON).session
			events := 0
			for b.Loop() {
				events = broker.Unread(reader, wamp.Prefix, "com.", wampext.Position{}).Events
			}
			b.ReportMetric(float64(events), "events")
		})
	}
}
