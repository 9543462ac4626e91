package interop

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/test/demo"
	"github.com/wamp-operator/wamp-operator/test/demo/app"
)

// The demonstration's application also works without Kubernetes: calls from all replicas share one rotation, a standby takes over under
// load, and every call is answered.
func TestApplicationOfTheDemonstration(t *testing.T) {
	routers := app.Routers{
		Names: dev.replicas,
		URL:   func(name string) string { return "ws://" + name + "/ws" },
		Realm: "realm1",
	}
	callee := func(name string, router int) app.Callee {
		return app.Callee{Name: name, Router: dev.replicas[router], Logger: slog.New(slog.DiscardHandler), Procedures: []app.Procedure{
			{URI: "com.myapp.app.rotate", Invoke: "roundrobin"}, {URI: "com.myapp.app.primary", Invoke: "first"},
		}}
	}
	first, closeFirst := context.WithCancel(t.Context())
	others, closeOthers := context.WithCancel(t.Context())
	start := func(ctx context.Context, callees ...app.Callee) (ended chan struct{}) {
		ready := make(chan struct{})
		ended = make(chan struct{})
		go func() {
			app.RunCallees(ctx, routers, callees, func() { close(ready) })
			close(ended)
		}()
		select {
		case <-ready:
		case <-time.After(patience):
			t.Fatal("the callees are not registered")
		}
		return ended
	}
	firstEnded := start(first, callee("alice", 2))
	othersEnded := start(others, callee("bob", 0), callee("carol", 1))
	t.Cleanup(func() { closeFirst(); closeOthers(); <-firstEnded; <-othersEnded })

	turns, err := app.Rotation(t.Context(), routers, "com.myapp.app.rotate", 60, 7)
	if err != nil {
		t.Fatal(err)
	}
	if order, err := demo.CheckRotation(turns); err != nil || len(order) != 3 {
		t.Errorf("CheckRotation() = %v, %v, want a rotation of 3 callees", order, err)
	}
	answers, err := app.Share(t.Context(), routers, "com.myapp.app.rotate", 30)
	if err != nil || answers["alice"] != 30 || answers["bob"] != 30 || answers["carol"] != 30 {
		t.Errorf("90 concurrent calls were distributed as %v (error: %v), want 30 for each callee", answers, err)
	}

	stop := make(chan struct{})
	var newcomers []string
	load, err := app.Call(t.Context(), routers, "com.myapp.app.primary", 2, stop, func(callee string) {
		newcomers = append(newcomers, callee)
		switch callee {
		case "alice":
			closeFirst()
		case "bob":
			close(stop)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(newcomers, []string{"alice", "bob"}) || load.Unanswered != 0 || load.Results+load.Failed() != load.Calls {
		t.Errorf("the answering callees were %s with the totals %+v, want alice, then bob, and no unanswered call", strings.Join(newcomers, ", "), load)
	}

	if refusal, err := app.TryRegister(t.Context(), routers, dev.replicas[2], app.Procedure{URI: "com.myapp.app.primary", Invoke: "last"}); err != nil ||
		refusal == nil || refusal.URI != "wamp.error.procedure_exists_with_different_invocation_policy" || refusal.Sentence == "" {
		t.Errorf("registering with another policy returned %+v, %v, want a policy mismatch with an explanation", refusal, err)
	}
	if refusal, err := app.TryRegister(t.Context(), routers, dev.replicas[2], app.Procedure{URI: "com.myapp.app.other", Invoke: "last"}); err != nil || refusal != nil {
		t.Errorf("registering a new procedure returned %+v, %v, want success", refusal, err)
	}
}
