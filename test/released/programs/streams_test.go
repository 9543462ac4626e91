package programs

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/client"
)

// plainCallOfRows returns a scenario function that calls a streaming procedure without asking for progressive results. Each
// row has 1 MiB.
func plainCallOfRows(rows int) func(*world) string {
	return func(w *world) string {
		w.start("export.py", "worker").awaitReady()
		caller := w.join("caller")
		_, failure := caller.Call(w.ctx, "com.export", rows)
		made, err := caller.Call(w.ctx, "com.made")
		must(w.t, err)
		return fmt.Sprintf("failed: %t, rows made: %v", failure != nil, made.Args()[0])
	}
}

func TestPlainCallOfALongStreamEndsAtTheLimit(t *testing.T) {
	compare(t, scenario{
		release: "0.9.0", long: true, play: plainCallOfRows(40),
		outcome: "failed: true, rows made: 16", wrongOutcome: "failed: true, rows made: 40",
	})
}

func TestPlainCallOfAShortStreamGetsItsList(t *testing.T) {
	compare(t, scenario{release: "0.9.0", long: true, play: plainCallOfRows(15), outcome: "failed: false, rows made: 15"})
}

// answerOverHTTP returns the content type and the body of a call whose result is not ASCII.
func answerOverHTTP(query string) func(*world) string {
	return func(w *world) string {
		_, err := w.join("callee").Register(w.ctx, "com.menu", answers(func(*client.Invocation) (any, error) { return "café", nil }))
		must(w.t, err)
		request, err := http.NewRequestWithContext(w.ctx, http.MethodPost, "http://"+w.replica.Address+"/realm1/call/com.menu"+query, nil)
		must(w.t, err)
		request.Close = true
		response, err := http.DefaultClient.Do(request)
		must(w.t, err)
		defer func() { _ = response.Body.Close() }()
		body, err := io.ReadAll(response.Body)
		must(w.t, err)
		return response.Header.Get("Content-Type") + " " + strings.Join(strings.Fields(string(body)), " ")
	}
}

func TestStreamIsASCIIAndKeepsItsContentType(t *testing.T) {
	compare(t, scenario{
		release: "0.9.0", long: true, realm: "http: {}", play: answerOverHTTP("?stream=true"),
		outcome:      `text/event-stream event: result data: {"args":["caf\u00e9"]}`,
		wrongOutcome: `text/event-stream event: result data: {"args":["café"]}`,
	})
}

func TestPlainAnswerKeepsItsBytes(t *testing.T) {
	compare(t, scenario{
		release: "0.9.0", long: true, realm: "http: {}", play: answerOverHTTP(""),
		outcome: `application/json; charset=utf-8 {"args":["café"]}`,
	})
}

// endOfRun returns a scenario function that calls a procedure which interrupts its Python worker. Its outcome shows how
// Service.run ended.
func endOfRun(procedure string) func(*world) string {
	return func(w *world) string {
		worker := w.start("spawns.py", "worker")
		worker.awaitReady()
		_, err := w.join("caller").Call(w.ctx, procedure)
		worker.exitStatus()
		return fmt.Sprintf("failed: %t, %s", err != nil, worker.output())
	}
}

func TestCtrlCInASpawnedChildEndsNoOtherCall(t *testing.T) {
	compare(t, scenario{
		release: "0.9.0", long: true, play: endOfRun("com.unrelated"),
		outcome: "failed: false, stopped", wrongOutcome: "failed: true, interrupted",
	})
}

func TestOwnHandlerOfCtrlCInterruptsRun(t *testing.T) {
	compare(t, scenario{release: "0.9.0", long: true, play: endOfRun("com.own_handler"), outcome: "failed: true, interrupted"})
}

func TestHandlerOfAGuardedProgramSpawnsAChild(t *testing.T) {
	compare(t, scenario{release: "0.9.0", long: true, play: resultOf("spawns.py", "com.child"), outcome: "9"})
}
