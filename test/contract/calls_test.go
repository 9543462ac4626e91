package contract

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
)

// Arguments arrive unchanged, even under keyword names that the libraries use themselves. Progressive results arrive in order.
func values(t *testing.T, f *fixture) {
	f.start(setup{})
	f.service("one")
	caller := f.caller()

	c := callOf("echo", echo, "grüße 🙂", 1.5, nil, []any{true}, strings.Repeat("x", 30_000), "\x00 is not base64!")
	for _, name := range []string{"self", "fun", "options", "procedure", "timeout", "details", "kwargs", "callee"} {
		c.Kwargs[name] = name
	}
	var got any
	must.Succeed(t, json.Unmarshal(caller.do(c).Result, &got))
	if want := map[string]any{"args": c.Args, "kwargs": c.Kwargs}; !reflect.DeepEqual(got, want) {
		t.Errorf("echo returned %.300v, want its arguments unchanged", got)
	}

	const many = 1000
	if answer := caller.do(callOf("count", count, many).as("stream")); answer.Error != "" {
		t.Errorf("the stream failed: %s", answer.Error)
	}
	progress := caller.all("progress", "count")
	if len(progress) != many {
		t.Fatalf("got %d partial results, want %d", len(progress), many)
	}
	for i, e := range progress {
		if string(e.Result) != fmt.Sprint(i+1) {
			t.Fatalf("partial result %d is %s, want its own number", i+1, e.Result)
		}
	}

	for i := range many {
		caller.begin(callOf(fmt.Sprint(i), charge, fmt.Sprint(i), 100))
	}
	caller.nth(many+2, "answer", "")
	for _, answer := range caller.all("answer", "") {
		if answer.Error != "" {
			t.Fatalf("call %s of %d at once failed: %s", answer.ID, many, answer.Error)
		}
	}
}

// A call whose handler has run is not repeated, whatever URI its error has.
func passedOnError(t *testing.T, f *fixture) {
	f.start(setup{})
	one := f.service("one")
	caller := f.caller()
	for _, c := range []command{callOf("payment", nested, "payment"), callOf("unavailable", fail, "unavailable")} {
		answer := caller.do(c)
		if answer.Error == "" || answer.NotExecuted {
			t.Errorf("%s: got %+v, want the error of an executed call", c.URI, answer)
		}
		if n := len(one.all("executed", c.ID)); n != 1 {
			t.Errorf("%s was executed %d times, want 1", c.URI, n)
		}
	}
}

// A call that the router refuses is repeated until there is a callee, or is reported as not executed.
func refusedCall(t *testing.T, f *fixture) {
	f.start(setup{hold: "0s"})
	caller := f.caller()
	caller.begin(callOf("early", charge, "early", 0))
	testwait.Poll(t, patience, pollInterval, "a refusal", func() bool {
		answer := caller.do(callOf(fmt.Sprint(time.Now().UnixNano()), "com.nobody.home").within(time.Second))
		// On a busy machine the call can time out before its last attempt is refused, so try again.
		if answer.Error == "wamp.error.timeout" {
			return false
		}
		if answer.Error != "wamp.error.no_such_procedure" || !answer.NotExecuted {
			t.Fatalf("answer = %+v, want wamp.error.no_such_procedure with NotExecuted set", answer)
		}
		return true
	})
	one := f.service("one")
	caller.receipt("early")
	if n := len(one.all("executed", "early")); n != 1 {
		t.Errorf("the call was executed %d times, want 1", n)
	}
}

// An error in a handler fails that call and nothing else.
func handlerErrors(t *testing.T, f *fixture) {
	f.start(setup{})
	one := f.startActive("one", "steady")
	caller := f.caller()
	before := caller.probe(charge)
	if answer := caller.do(callOf("own", fail, "own")); answer.Error != "com.billing.declined" {
		t.Errorf("answer = %+v, want the handler's error com.billing.declined", answer)
	}
	for _, kind := range []string{"crash", "result"} {
		if answer := caller.do(callOf(kind, fail, kind).idempotent()); !strings.HasPrefix(answer.Error, "wamp.error.") || answer.NotExecuted {
			t.Errorf("%s: got %+v, want an error", kind, answer)
		}
	}
	if after := caller.probe(charge); after != before || len(one.all("job_ended", "")) > 0 {
		t.Errorf("the instance was interrupted: %+v answered before, and %+v after", before, after)
	}
	if !strings.Contains(one.log(), "handler broke") {
		t.Error("the log lacks the handler's error")
	}
}

// A timeout also ends a call in the Crossbar dialect, which counts in seconds. The session stays open.
func timeout(t *testing.T, f *fixture) {
	f.start(setup{realm: "dialect: Crossbar"})
	one := f.service("one")
	caller := f.caller()
	caller.begin(callOf("other", charge, "other", forever))
	one.first("executed", "other")
	answer := caller.do(callOf("hangs", charge, "hangs", forever).idempotent().within(500 * time.Millisecond))
	if answer.Error != "wamp.error.timeout" || answer.NotExecuted {
		t.Errorf("answer = %+v, want wamp.error.timeout without NotExecuted", answer)
	}
	caller.probe(charge)
	if answers := caller.all("answer", "other"); len(answers) > 0 {
		t.Errorf("an unrelated call ended with %+v, want it to stay open", answers)
	}
	if n := len(one.all("executed", "hangs")); n > 1 {
		t.Errorf("the call was executed %d times, want at most 1", n)
	}
}

// A synchronous handler delays neither other calls nor the lease.
func blockingHandler(t *testing.T, f *fixture) {
	f.start(setup{})
	one := f.startActive("one", "steady")
	caller := f.caller()
	const blocked = 10
	for i := range blocked {
		caller.begin(callOf(fmt.Sprint(i), block, fmt.Sprint(i), forever))
	}
	term := one.first("job_started", "").Term
	if e := one.nth(blocked, "executed", ""); e.Term != term {
		t.Errorf("the handler's term = %d, want the job's term %d", e.Term, term)
	}
	caller.probe(charge)
}

// A result above the limit that the router announces fails its call, and no other.
func sizeLimit(t *testing.T, f *fixture) {
	f.start(setup{configure: func(c *v1alpha1.RouterConfiguration) {
		c.Limits.MessageSize = resource.NewQuantity(1<<20, resource.BinarySI)
	}})
	one := f.service("one")
	caller := f.caller()
	caller.begin(callOf("other", charge, "other", forever))
	one.first("executed", "other")
	if answer := caller.do(callOf("large", fail, "large")); answer.Error != "wamp.error.payload_size_exceeded" {
		t.Errorf("an oversized result caused the error %q, want wamp.error.payload_size_exceeded", answer.Error)
	}
	caller.probe(charge)
	if answers := caller.all("answer", "other"); len(answers) > 0 {
		t.Errorf("an unrelated call ended with %+v, want it to stay open", answers)
	}
}

const plainPool = `---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: work}
spec: {clusterRef: {name: contract}, realm: realm1, uri: com.pool.work, invoke: roundrobin}
`

// A handler that names no policy takes that of a WampProcedure, whose enforcement is Require.
func declaredPolicy(t *testing.T, f *fixture) {
	f.start(setup{documents: plainPool})
	f.service("one", "POOL=1")
	f.service("two", "POOL=1")
	caller := f.caller()
	first := caller.probe("com.pool.work").Instance
	if second := caller.probe("com.pool.work").Instance; second == first {
		t.Errorf("%q answered two calls in a row, want the instances to take turns", first)
	}
}
