package broker

import (
	"bytes"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/loglimit"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// brokerWithLog returns a broker and its log at the default level.
func brokerWithLog(r *realm, limits Limits) (*Broker, *bytes.Buffer) {
	log := new(bytes.Buffer)
	return New(Config{Name: "realm1", Realm: r, Limits: limits, Logger: slog.New(slog.NewTextHandler(log, nil))}), log
}

// expectLogLine checks that the log has one line, which contains all the texts. It empties the log.
func expectLogLine(t *testing.T, log *bytes.Buffer, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if got := log.String(); strings.Count(got, "\n") != 1 || !strings.Contains(got, text) {
			t.Errorf("the log is %q, want one line with %q", got, text)
		}
	}
	log.Reset()
}

func expectEmptyLog(t *testing.T, log *bytes.Buffer) {
	t.Helper()
	if log.Len() > 0 {
		t.Errorf("the log is %q, want it empty", log)
	}
}

func TestRefusedPublicationIsLoggedUnlessThePublisherGetsAnError(t *testing.T) {
	for name, row := range map[string]struct {
		topic   string
		options map[string]any
		want    []string
	}{
		"denied topic":            {"com.prices", map[string]any{}, []string{"topic=com.prices", "may not publish"}},
		"reserved topic":          {"wamp.news", map[string]any{}, []string{"topic=wamp.news", "reserved"}},
		"topic with a line break": {"com.a\nb", map[string]any{}, []string{`topic="com.a\nb"`}},
		"malformed audience":      {topicURI, map[string]any{"exclude_authid": "ann"}, []string{"must be a list"}},
	} {
		t.Run(name, func(t *testing.T) {
			b, log := brokerWithLog(&realm{}, Limits{})
			publisher := joinAs(t, b, wamp.JSON, role("news", allow(v1alpha1.PatternPrefix, topicURI, v1alpha1.ActionPublish)))
			publisher.publish(row.topic, row.options)
			expectLogLine(t, log, append(row.want, "publication refused", "authid=id-of-news")...)
			if sent := publisher.conn.Sent(); len(sent) > 0 {
				t.Errorf("sent %v without acknowledge, want nothing", types(sent))
			}
			row.options["acknowledge"] = true
			publisher.publish(row.topic, row.options)
			expectEmptyLog(t, log)
			if sent := publisher.conn.Sent(); len(sent) != 1 || sent[0].Type != wamp.Error {
				t.Errorf("sent %v with acknowledge, want ERROR", types(sent))
			}
		})
	}
}

func TestFloodOfRefusedPublicationsIsLoggedAtALimitedRate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, log := brokerWithLog(&realm{}, Limits{})
		publisher := join(t, b, wamp.JSON)
		for range 100 {
			publisher.publish("wamp."+strings.Repeat("x", 10_000), nil)
		}
		if lines := strings.Count(log.String(), "\n"); lines != loglimit.PerSecond || log.Len() > 1000*lines {
			t.Errorf("the log has %d lines and %d bytes, want %d short lines", lines, log.Len(), loglimit.PerSecond)
		}
	})
}

func TestTestamentThatIsNotPublishedIsLogged(t *testing.T) {
	addTestament := func(t *testing.T, device *joined) {
		if refusal := device.AddTestament(topicURI, wamp.Payload{Format: wamp.JSON}, wamp.MustDict(wamp.JSON, retain), Destroyed); refusal != nil {
			t.Fatalf("AddTestament() = %v, want nil", refusal)
		}
	}
	for cause, prevent := range map[string]func(*testing.T, *joined){
		"may no longer publish": func(_ *testing.T, device *joined) { device.session.Access.Store(nil) },
		"a newer session": func(t *testing.T, device *joined) {
			time.Sleep(time.Second)
			next := join(t, device.broker, wamp.JSON)
			addTestament(t, next)
			next.publish(topicURI, retain)
		},
	} {
		t.Run(cause, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := &realm{}
				b, log := brokerWithLog(r, Limits{})
				device := join(t, b, wamp.JSON)
				b.access = device.session.Access
				addTestament(t, device)
				content := r.testaments[testamentNumberBase[Destroyed]+1].Content
				prevent(t, device)
				want := []string{"testament not published", topicURI, cause, fmt.Sprint("session=", device.session.ID)}
				if cause != "a newer session" { // nothing makes the testament of a lost router obsolete
					b.Testament(content)
					expectLogLine(t, log, want...)
				}
				device.Leave()
				expectLogLine(t, log, want...)
			})
		})
	}
}

func TestRevokedSubscriptionIsLoggedUnlessTheSubscriberIsNotified(t *testing.T) {
	b, log := brokerWithLog(&realm{}, Limits{})
	revoke := func(subscriber *joined) {
		subscriber.listen(topicURI, nil)
		subscriber.session.Access.Store(nil)
		subscriber.Recheck()
	}
	revoke(join(t, b, wamp.JSON))
	expectEmptyLog(t, log)

	conn := wamptest.NewConn(wamp.JSON)
	withoutFeatures := wamp.MustDict(wamp.JSON, map[string]any{"roles": map[string]any{"subscriber": map[string]any{}}})
	revoke(joinOver(t, b, conn, conn, &wamp.Message{Type: wamp.Hello, URI: "realm1", Dict: withoutFeatures}, role("all")))
	expectLogLine(t, log, "no longer permitted", topicURI)
}

func TestEventThatIsTooLargeForTheHistoryIsLogged(t *testing.T) {
	b, log := brokerWithLog(&realm{}, Limits{HistoryBytes: 2000})
	b.SetHistory([]HistoryRule{{URI: topicURI}})
	publisher := join(t, b, wamp.JSON)
	for range 10 {
		publisher.publish(topicURI, nil, strings.Repeat("x", 1000))
	}
	expectEmptyLog(t, log)

	publisher.publish(topicURI, nil, strings.Repeat("x", 2000))
	expectLogLine(t, log, "too large for the history", topicURI)
}
