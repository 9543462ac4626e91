package programs

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// killOthers ends all sessions except that of one client.
func (w *world) killOthers(by *client.Client) {
	_, err := by.Call(w.ctx, "wamp.session.kill_all")
	must(w.t, err)
}

// awaitWaitingCall returns when a call waits at the first router.
func (w *world) awaitWaitingCall() {
	waits := w.await(func() bool {
		response, err := http.Get("http://" + w.replica.Admin + "/v1/load")
		must(w.t, err)
		defer response.Body.Close()
		var load v1alpha1.RouterLoad
		must(w.t, json.NewDecoder(response.Body).Decode(&load))
		return slices.ContainsFunc(load.Procedures, func(p v1alpha1.RouterProcedureLoad) bool { return p.Waiting > 0 })
	})
	if !waits {
		w.t.Fatal("no call waits")
	}
}

// A caller's session is ended while its call waits for a callee. The package repeats the call in the next session.
func TestWaitingCallOfAnEndedSession(t *testing.T) {
	for _, file := range []string{"waiting.py", "waiting.js"} {
		play := func(w *world) string {
			desk := w.join("desk")
			caller := w.start(file, "caller")
			w.awaitWaitingCall()
			w.killOthers(desk)
			_, err := desk.Register(w.ctx, "com.desk.work", answers(func(*client.Invocation) (any, error) { return "done", nil }))
			must(w.t, err)
			caller.exitStatus()
			return caller.output()
		}
		t.Run(file, func(t *testing.T) {
			compare(t, scenario{release: "0.8.0", documents: service("desk", "first, hold: 30s"), outcome: "done", wrongOutcome: "failed", play: play})
		})
	}
}

// A caller relies on a call not being repeated once a callee has got it.
func TestRunningCallOfAnEndedSession(t *testing.T) {
	for _, file := range []string{"waiting.py", "waiting.js"} {
		play := func(w *world) string {
			desk := w.join("desk")
			var executed atomic.Int32
			_, err := desk.Register(w.ctx, "com.desk.work", func(ctx context.Context, _ *client.Invocation) (any, error) {
				if executed.Add(1) == 1 {
					<-ctx.Done()
				}
				return "done", nil
			})
			must(w.t, err)
			caller := w.start(file, "caller")
			w.await(func() bool { return executed.Load() > 0 })
			w.killOthers(desk)
			caller.exitStatus()
			return fmt.Sprintf("%s after %d execution", caller.output(), executed.Load())
		}
		t.Run(file, func(t *testing.T) {
			compare(t, scenario{release: "0.8.0", documents: service("desk", "first"), outcome: "failed after 1 execution", play: play})
		})
	}
}
