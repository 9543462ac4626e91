package broker

import (
	"cmp"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// sizeLimitedConn is the connection of a client that has announced a size limit.
type sizeLimitedConn struct {
	*wamptest.Conn
	limit int
}

func (c sizeLimitedConn) SendLimit() int { return c.limit }

func TestPagesOfTheHistoryFitTheirReceiver(t *testing.T) {
	text := func(size int) any { return strings.Repeat("x", size) }
	booleans := slices.Repeat([]any{false}, 5000) // 5 kB in MessagePack, and 30 kB in JSON
	type answer struct {
		events int
		gap    bool
	}
	for _, c := range []struct {
		name      string
		limit     int
		published []any
		want      []answer
	}{
		{"small events", 64 << 10, []any{1, 2, 3}, []answer{{3, false}}},
		{"announced limit", 64 << 10, slices.Repeat([]any{text(20_000)}, 7), []answer{{3, false}, {3, false}, {1, false}}},
		{"events that grow in conversion", 64 << 10, []any{booleans, booleans, booleans}, []answer{{2, false}, {1, false}}},
		{"event above the limit", 64 << 10, []any{1, text(70_000), 3}, []answer{{2, true}}},
		{"only an event above the limit", 64 << 10, []any{text(70_000)}, []answer{{0, true}}},
		{"no announced limit", 0, []any{text(200_000), text(200_000), text(600_000), 4}, []answer{{2, false}, {1, false}, {1, false}}},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := newBroker(&realm{})
				b.SetHistory([]HistoryRule{{URI: topicURI, Limit: 10}})
				conn := wamptest.NewConn(wamp.JSON)
				limited := sizeLimitedConn{conn, cmp.Or(c.limit, 16<<20)}
				reader := joinOver(t, b, limited, conn, wamptest.Hello("realm1", wamp.JSON), role("all"))
				at := ""
				read := func() answer {
					events, next, gap, err := b.HistoryAfter(reader.session, wamp.Exact, topicURI, at, Filter{})
					if err != nil {
						t.Fatal(err)
					}
					at = next
					return answer{len(events), gap}
				}
				read()
				publisher := join(t, b, wamp.MessagePack)
				for _, argument := range c.published {
					publisher.publish(topicURI, nil, argument)
				}

				var got []answer
				for a := read(); a != (answer{}) && len(got) < 10; a = read() {
					got = append(got, a)
				}
				if !reflect.DeepEqual(got, c.want) {
					t.Errorf("answers %+v, want %+v", got, c.want)
				}
			})
		})
	}
}
