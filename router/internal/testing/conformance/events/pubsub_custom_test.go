package events_test

import (
	"fmt"
	"log/slog"
	"maps"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// ordersRealm keeps a history of the topics below com.orders.
const ordersRealm = routertest.OpenRealm + "  eventHistory: [{uri: com.orders., match: prefix, limit: 100}]\n"

// requestOptions are custom options with characters that JSON escapes.
var requestOptions = map[string]any{"_request_id": "r-42", "_note": "\"größer\"\n", "_empty": ""}

func enterOver(t *testing.T, conn transport.Conn) *wamptest.Client {
	t.Helper()
	client, err := wamptest.Enter(t, conn, wamptest.Hello(routertest.Realm, conn.Format()), nil)
	if err != nil {
		t.Fatal(err)
	}
	return client
}

// publishWithOptions publishes args with the entries of all the given options.
func publishWithOptions(t *testing.T, publisher *wamptest.Client, topic string, args []any, options ...map[string]any) {
	t.Helper()
	all := map[string]any{}
	for _, some := range options {
		maps.Copy(all, some)
	}
	if _, err := publisher.Publish(topic, all, args...); err != nil {
		t.Fatal(err)
	}
}

// expectCustomOptions checks an event's details, apart from those that the router writes for a subscription.
func expectCustomOptions(t *testing.T, what string, details, want map[string]any) {
	t.Helper()
	got := maps.Clone(details)
	for _, name := range []string{"topic", "retained", "_position"} {
		delete(got, name)
	}
	if len(got)+len(want) > 0 && !reflect.DeepEqual(got, want) {
		t.Errorf("%s has the details %.100q, want %.100q", what, got, want)
	}
}

// nextPublication returns the next event that is not a notice of the router.
func nextPublication(t *testing.T, events <-chan *wamptest.Message) *wamptest.Message {
	t.Helper()
	for {
		m := wamptest.Receive(t, events)
		if wamptest.Details(m)["_notice"] != "start" {
			return m
		}
	}
}

func TestCustomOptionsReachEverySubscriber(t *testing.T) {
	t.Parallel()
	routertest.Everywhere(t, routertest.Config{Documents: ordersRealm}, func(t *testing.T, c *routertest.Cluster) {
		const topic = "com.orders.paid"
		subscriptions := map[string]<-chan *wamptest.Message{}
		for _, f := range wamp.Formats {
			for at := range 2 {
				name := fmt.Sprintf("%v at router %d", f, at)
				subscriber := enterOver(t, c.Dial(at, f))
				subscriptions["exact, "+name] = subscriber.Listen(topic, nil)
				subscriptions["prefix, "+name] = subscriber.Listen("com.orders.", map[string]any{"match": "prefix"})
				subscriptions["with positions, "+name] = enterOver(t, c.Dial(at, f)).Listen(topic, map[string]any{"_position": ""})
			}
		}
		for _, f := range wamp.Formats {
			publisher := enterOver(t, c.Dial(0, f))
			for _, size := range []int{1, 20_000} { // A large event from another router takes another path: the subscriber's session converts it.
				args := []any{strings.Repeat("x", size)}
				publishWithOptions(t, publisher, topic, args, requestOptions)
				publishWithOptions(t, publisher, topic, args)
				for name, events := range subscriptions {
					what := fmt.Sprintf("%d bytes from %v to %s", size, f, name)
					expectCustomOptions(t, what, wamptest.Details(nextPublication(t, events)), requestOptions)
					expectCustomOptions(t, "the event after "+what, wamptest.Details(nextPublication(t, events)), nil)
				}
			}
		}
	})
}

func TestCustomOptionsAreStoredWithTheirEvent(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 3, Documents: ordersRealm}, func(t *testing.T, c *routertest.Cluster) {
		const topic = "com.orders.paid"
		start := wamptest.Details(wamptest.Receive(t, c.Join(0).Listen(topic, map[string]any{"_position": ""})))["_position"]
		publishWithOptions(t, enterOver(t, c.Dial(0, wamp.JSON)), topic, []any{1}, requestOptions, map[string]any{"retain": true})
		c.Restart(2) // this router copies the stored events from the others
		time.Sleep(time.Second)
		for at := range c.Size() {
			for _, f := range wamp.Formats {
				where := fmt.Sprintf(" for %v at router %d", f, at)
				retained := enterOver(t, c.Dial(at, f)).Listen(topic, map[string]any{"get_retained": true})
				expectCustomOptions(t, "the retained event"+where, wamptest.Details(wamptest.Receive(t, retained)), requestOptions)

				reader := enterOver(t, c.Dial(at, f))
				replayed := nextPublication(t, reader.Listen(topic, map[string]any{"_position": start}))
				expectCustomOptions(t, "the replayed event"+where, wamptest.Details(replayed), requestOptions)

				for _, kwargs := range []map[string]any{nil, {"position": start}} {
					entry := suite.Call(t, reader, "wamp.subscription.get_events", []any{replayed.ID}, kwargs).(map[string]any)
					expectCustomOptions(t, fmt.Sprint("get_events with ", kwargs, where), entry["details"].(map[string]any), requestOptions)
				}
			}
		}
	})
}

func TestCustomOptionsOfATestament(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
		events := c.Join(0).Listen("com.gone", nil)
		leave := func(text string) *wamptest.Client {
			device := c.Join(1)
			_, err := device.CallWith("wamp.session.add_testament",
				[]any{"com.gone", []any{text}, map[string]any{}}, map[string]any{"publish_options": requestOptions})
			if err != nil {
				t.Fatal(err)
			}
			return device
		}
		leave("connection lost").Kill()
		expectCustomOptions(t, "the testament of a lost connection", wamptest.Details(wamptest.Receive(t, events)), requestOptions)
		leave("router lost")
		time.Sleep(time.Second)
		c.Kill(1)
		time.Sleep(time.Minute)
		expectCustomOptions(t, "the testament of a lost router", wamptest.Details(wamptest.Receive(t, events)), requestOptions)
	})
}

func TestOptionsThatAreNotPassedOn(t *testing.T) {
	t.Parallel()
	id := map[string]any{"_request_id": "r-42"}
	filling := strings.Repeat("ü", (4096-len("_request_id"+"r-42"+"_text"))/2)
	rows := []struct {
		name    string
		options map[string]any
		want    map[string]any
		logged  string
	}{
		{"position", map[string]any{"_position": "forged"}, id, "the name is reserved"},
		{"notice", map[string]any{"_notice": "gap", "_lost": "true"}, id, "option=_notice"},
		{"fencing term", map[string]any{"_term": "7"}, id, "option=_term"},
		{"Thruway's recipients", map[string]any{"_thruway_eligible_authroles": []any{"all"}}, id, ""},
		{"JavaScript's prototype", map[string]any{"__proto__": "x"}, id, "option=__proto__"},
		{"the key that routers use", map[string]any{"custom": map[string]any{"_position": "forged", "publisher": "forged"}}, id, ""},
		{"names that are not custom options", map[string]any{"_id": "short", "request_id": "plain"}, id, ""},
		{"null", map[string]any{"_null": nil}, id, ""},
		{"number", map[string]any{"_number": 1}, id, "the value is not a string"},
		{"list", map[string]any{"_list": []any{"a"}}, id, "option=_list"},
		{"binary data", map[string]any{"_binary": []byte{1}}, id, "option=_binary"},
		{"text that JSON would read as binary data", map[string]any{"_nul": "\x00?"}, id, "option=_nul"},
		{"4 KiB", map[string]any{"_text": filling}, map[string]any{"_request_id": "r-42", "_text": filling}, ""},
	}
	var log suite.Logbook
	routertest.Run(t, routertest.Config{Replicas: 2, Logger: slog.New(slog.NewTextHandler(&log, nil))}, func(t *testing.T, c *routertest.Cluster) {
		subscribers := []<-chan *wamptest.Message{c.Join(0).Listen("com.news", nil), enterOver(t, c.Dial(1, wamp.JSON)).Listen("com.news", nil)}
		for _, f := range wamp.Formats {
			publisher := enterOver(t, c.Dial(0, f))
			for _, row := range rows {
				time.Sleep(time.Second) // Wait out the log's rate limit.
				publishWithOptions(t, publisher, "com.news", nil, id, row.options)
				for _, events := range subscribers {
					details := wamptest.Details(wamptest.Receive(t, events))
					expectCustomOptions(t, fmt.Sprint(row.name, " from ", f), details, row.want)
					if position, forged := details["_position"]; forged {
						t.Errorf("%s from %v: the event has the position %q, want none", row.name, f, position)
					}
				}
				if row.logged != "" && !log.Has(row.logged) {
					t.Errorf("%s from %v: the log lacks %q", row.name, f, row.logged)
				}
			}
		}
	})
}

// Each event would stay below a limit without its custom options.
func TestEventArrivesWithItsCustomOptionsOrNotAtAll(t *testing.T) {
	t.Parallel()
	options := map[string]any{"_text": strings.Repeat("o", 4000)}
	for _, row := range []struct {
		name     string
		url      string
		accepted int // the largest message that the subscriber reads
		size     int
		arrives  bool
	}{
		{"size limit that RawSocket announces", "tcp://%s", 4096, 1000, false},
		{"announced limit and a deferred conversion", "tcp://%s", 32 << 10, 30_000, false},
		{"1 MiB, the limit of some other clients", "ws://%s/ws", 2 << 20, 1<<20 - 1000, true},
	} {
		t.Run(row.name, func(t *testing.T) {
			t.Parallel()
			config := routertest.Config{Replicas: 2, Documents: ordersRealm}
			routertest.Run(t, config, func(t *testing.T, c *routertest.Cluster) {
				const topic = "com.orders.paid"
				join := func() *wamptest.Client {
					dialer := transport.Dialer{NetDial: c.NetDial, Config: transport.Config{MaxMessage: row.accepted}}
					conn, err := dialer.Dial(t.Context(), fmt.Sprintf(row.url, c.Address(1)), wamp.JSON)
					if err != nil {
						t.Fatal(err)
					}
					t.Cleanup(func() {
						conn.Abort()
						<-conn.Done()
					})
					return enterOver(t, conn)
				}
				payload := strings.Repeat("x", row.size)
				// expect checks the first message of a subscription. Without the event, that is a gap notice or the next event.
				expect := func(what string, m *wamptest.Message, notice any) {
					t.Helper()
					details := wamptest.Details(m)
					switch arrived := len(m.Args) == 1 && m.Args[0] == payload; {
					case arrived != row.arrives:
						t.Errorf("%s has arrived: %v, want %v", what, arrived, row.arrives)
					case arrived:
						expectCustomOptions(t, what, details, options)
					case details["_notice"] != notice:
						t.Errorf("the notice in place of %s is %v, want %v", what, details["_notice"], notice)
					}
				}
				live := join().Listen(topic, nil)
				withPositions := join().Listen(topic, map[string]any{"_position": ""})
				start := wamptest.Details(wamptest.Receive(t, withPositions))["_position"]
				publisher := c.Join(0)
				publishWithOptions(t, publisher, topic, []any{payload}, options, map[string]any{"retain": true})
				expect("the event with a position", wamptest.Receive(t, withPositions), "gap")

				retained := join().Listen(topic, map[string]any{"get_retained": true})
				publishWithOptions(t, publisher, topic, []any{"next"})
				expect("the live event", wamptest.Receive(t, live), nil)
				expect("the retained event", wamptest.Receive(t, retained), nil)
				reader := join()
				replayed := nextPublication(t, reader.Listen(topic, map[string]any{"_position": start}))
				expect("the replayed event", replayed, "gap")

				all, err := reader.Call("wamp.subscription.get_events", replayed.ID)
				page := must.Value(reader.CallWith("wamp.subscription.get_events", []any{replayed.ID}, map[string]any{"position": start}))
				if page.Kwargs["gap"] == row.arrives {
					t.Errorf("get_events with a position reports a gap: %v, want %v", row.arrives, !row.arrives)
				}
				if !row.arrives {
					if err == nil || !strings.Contains(err.Error(), wamp.ErrPayloadSizeExceeded) {
						t.Errorf("get_events returns the error %v, want %s", err, wamp.ErrPayloadSizeExceeded)
					}
					return
				}
				must.Succeed(t, err)
				for _, answer := range []*wamptest.Message{all, page} {
					expectCustomOptions(t, "the event in get_events", answer.Args[0].(map[string]any)["details"].(map[string]any), options)
				}
			})
		})
	}
}

// With their options, the retained events exceed outboundSoft.
func TestAllRetainedEventsKeepTheirCustomOptions(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		options := map[string]any{"_text": strings.Repeat("o", 4000)}
		publisher := c.Join(0)
		for i := range 400 {
			publishWithOptions(t, publisher, fmt.Sprintf("com.state.%03d", i), []any{i}, options, map[string]any{"retain": true})
		}
		c.Net.SetDelay(10*time.Millisecond, 0)
		events := c.Join(0).Listen("com.state.", map[string]any{"match": "prefix", "get_retained": true})
		for range 400 {
			expectCustomOptions(t, "a retained event", wamptest.Details(wamptest.Receive(t, events)), options)
		}
	})
}
