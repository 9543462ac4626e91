package broker

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The table shows which retained events survive a limit of four. Each word is an event on the topic of that name. The first letter
// is the owner, and x means no owner. The suffix "!" marks a large event, and "+" marks a testament.
func TestWhichRetainedEventsAreDropped(t *testing.T) {
	for name, c := range map[string]struct{ published, kept string }{
		"no owners":                                         {"x1 x2 x3 x4 x5", "x2 x3 x4 x5"},
		"each owner has one event":                          {"a1 b1 c1 d1 e1", "b1 c1 d1 e1"},
		"one owner stores most":                             {"a1 b1 c1 c2 c3 c4", "a1 b1 c3 c4"},
		"another publisher needs room":                      {"a1 b1 b2 b3 x1", "a1 b2 b3 x1"},
		"the oldest event has no owner":                     {"x1 x2 a1 a2 b1", "x2 a1 a2 b1"},
		"a flood of one owner":                              {"x1 a1 a2 a3 a4 a5", "x1 a3 a4 a5"},
		"replaced events do not count":                      {"a1 a1 a1 b1 b2 c1 d1", "a1 b2 c1 d1"},
		"a large event weighs more":                         {"a1 a2 b1! c1 d1", "a1 a2 c1 d1"},
		"most events are testaments":                        {"x1 a1 b1+ c1+ d1+ e1+", "x1 a1 d1+ e1+"},
		"testaments without owners":                         {"x1 x2+ x3+ x4+ x5+ x6", "x1 x4+ x5+ x6"},
		"half of the stored events are testaments":          {"a1 b1 c1+ d1+ e1", "b1 c1+ d1+ e1"},
		"an owner stores a little more":                     {"a1 a2 b1+ c1+ d1+", "a1 a2 c1+ d1+"},
		"a flood of testaments":                             {"a1+ x1+ b1+ b2+ b3+ b4+", "a1+ x1+ b3+ b4+"},
		"a flood of testaments beside an unowned testament": {"x1+ b1+ b2+ b3+ b4+", "x1+ b2+ b3+ b4+"},
		"a large event among testaments":                    {"a1+ b1+ c1+ d1! e1+", "a1+ b1+ c1+ e1+"},
		"departed users of a tenant":                        {"a1+ b1 b2+ b3+ b4+", "a1+ b1 b3+ b4+"},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBroker(&realm{})
			limits := b.limits
			limits.Retained = 4
			limits.RetainedBytes = 16 << 10
			b.retained.init(limits, b.noteLoss, b.retained.memory)
			for i, word := range strings.Fields(c.published) {
				options := map[string]any{"retain": true, testamentOption: strings.HasSuffix(word, "+")}
				if word[0] != 'x' {
					options[ownerOption] = uint64(word[0])
				}
				text := strings.Repeat("large", 2000*strings.Count(word, "!"))
				b.Keep(&events.Event{
					Topic: word, Stamp: uint64(i + 1), Publication: wamp.ID(i + 1),
					Options: wamp.MustDict(wamp.CBOR, options), Payload: wamp.MustPayload(wamp.CBOR, []any{text}, nil),
				})
			}
			var kept []string
			for _, e := range b.retained.all() {
				kept = append(kept, e.Topic)
			}
			if got := strings.Join(kept, " "); got != c.kept {
				t.Errorf("kept %s, want %s", got, c.kept)
			}
			b.Forget()
			index := &b.retained.byTenant
			if left := fmt.Sprint(len(index.byHash), len(index.elements), index.unownedWeight, index.testaments.Len(), len(index.testamentEntries)); left != "0 0 0 0 0" {
				t.Errorf("owners, elements, unowned weight, testaments and testament entries after Forget = %s, want all 0", left)
			}
		})
	}
}

func TestDeviceWithSeveralTopicsOutlastsDepartedOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const limit, live = 1000, 10
		var log strings.Builder
		b := New(Config{Name: "realm1", Realm: &realm{}, Limits: Limits{Retained: limit}, Logger: slog.New(slog.NewTextHandler(&log, nil))})
		for i := range uint64(limit + 90) {
			options := map[string]any{"retain": true, ownerOption: max(i+1, live), testamentOption: i >= live}
			b.Keep(&events.Event{Topic: fmt.Sprint("t", i), Stamp: i + 1, Options: wamp.MustDict(wamp.CBOR, options)})
			time.Sleep(time.Second)
		}
		if lost := b.RetainedLosses(); len(lost) != 1 || !lost[0].Testaments {
			t.Errorf("RetainedLosses() = %+v, want one loss, of testaments", lost)
		}
		if strings.Count(log.String(), "retained event dropped") != 2 {
			t.Errorf("want one line a minute, got\n%s", &log)
		}
	})
}
