package httpapi

import (
	"runtime"
	"strings"
	"testing"
	"weak"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The budget covers one copy of an answer, however long its client takes to read the event.
func TestLastEventIsTheOnlyCopyOfItsAnswer(t *testing.T) {
	// No pool keeps a buffer of this size, so one collection frees it.
	text := strings.Repeat("x", 5<<20)
	for _, m := range []wamp.Message{{Type: wamp.Result}, {Type: wamp.Error, URI: "com.example.error"}} {
		memory := &responseReservation{pool: &New(Config{Memory: budget.New(64<<20, nil)}).responseBudget}
		x := &exchange{responseMemory: memory, answers: make(chan *answer, 1)}
		m.Payload = wamp.MustPayload(wamp.JSON, []any{text}, nil)
		must.Succeed(t, x.Send(&m))
		a := <-x.answers
		stored := weak.Make(&a.payload.Args[0])

		event := lastEvent(a)
		runtime.GC()
		if stored.Value() != nil {
			t.Errorf("the payload of the %v is still in memory beside its event", m.Type)
		}
		if !strings.Contains(string(event), text) {
			t.Errorf("the event of the %v lacks the payload", m.Type)
		}
		runtime.KeepAlive(a)
	}
}
