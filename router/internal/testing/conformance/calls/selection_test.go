package calls_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Calls with the same key reach the same callee, from every replica and in every serialization. When a callee leaves, only its keys
// move to other callees.
func TestSelectionByKey(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for _, invoke := range []string{"random", "roundrobin"} {
		suite.Declared(t, suite.Declaration("invoke: "+invoke, "selection: {by: Key, key: {argument: 0}}"), func(t *testing.T, dev *router.Dev, _ func(string)) {
			var callees []*wamptest.Client
			for i := range 5 {
				c, _ := suite.Callee(t, dev, i, invoke)
				callees = append(callees, c)
			}
			var callers []*wamptest.Client
			for _, r := range dev.Routers {
				for _, f := range []wamp.Format{wamp.JSON, wamp.MessagePack, wamp.CBOR} {
					callers = append(callers, wamptest.Join(t, suite.RawSocket(r), "realm1", f))
				}
			}
			at := func(key any, options map[string]any) string {
				t.Helper()
				where := ""
				for _, c := range callers {
					_, reply := c.StartOptions(suite.URI, options, nil, key)
					m, err := c.Await(reply)
					if err != nil {
						t.Fatal(err)
					}
					if got := m.Args[0].(string); where == "" {
						where = got
					} else if got != where {
						t.Fatalf("key %v goes to %s and to %s, want one callee", key, where, got)
					}
				}
				return where
			}
			before, used := map[int]string{}, map[string]bool{}
			for key := range 120 {
				before[key] = at(key, nil)
				used[before[key]] = true
			}
			if len(used) != len(callees) {
				t.Errorf("120 keys went only to %v, want all callees", used)
			}
			if got := at("whatever", map[string]any{"rkey": 7}); got != before[7] {
				t.Errorf("rkey 7 goes to %s, the argument 7 to %s, want the same callee", got, before[7])
			}
			callees[2].Kill()
			for _, r := range dev.Routers {
				suite.Eventually(t, "callee 2 off the list", func() bool { return len(suite.Listed(r)) == 4 })
			}
			for key, where := range before {
				if after := at(key, nil); after == suite.Name(2) || where != suite.Name(2) && after != where {
					t.Errorf("key %d went from %s to %s when %s left, want only the keys of that callee to move", key, where, after, suite.Name(2))
				}
			}
		})
	}
}

// With LocalFirst, calls go to a callee on the caller's replica. Without such a callee, they go to the callees on other replicas.
func TestSelectionLocalFirst(t *testing.T) {
	t.Parallel()
	for _, invoke := range []string{"random", "roundrobin"} {
		suite.Declared(t, suite.Declaration("invoke: "+invoke, "selection: {by: LocalFirst}"), func(t *testing.T, dev *router.Dev, _ func(string)) {
			if len(dev.Routers) == 1 {
				return
			}
			var callees []*wamptest.Client
			for i := range 3 {
				c, _ := suite.Callee(t, dev, i, invoke)
				callees = append(callees, c)
			}
			for i := range 3 {
				caller := suite.Join(t, dev, i)
				for range 20 {
					if got := suite.Who(t, caller); got != suite.Name(i) {
						t.Fatalf("%s: a call at replica %d went to %s, want the local callee", invoke, i, got)
					}
				}
			}
			callees[1].Kill()
			suite.Eventually(t, "callee 1 off the list", func() bool { return len(suite.Listed(dev.Routers[1])) == 2 })
			caller, got := suite.Join(t, dev, 1), map[string]bool{}
			for range 40 {
				got[suite.Who(t, caller)] = true
			}
			if want := fmt.Sprint(map[string]bool{suite.Name(0): true, suite.Name(2): true}); fmt.Sprint(got) != want {
				t.Errorf("policy %s: without a local callee, calls went to %v, want %v", invoke, got, want)
			}
		})
	}
}

// With LeastBusy, calls from any replica go to the callee with the fewest open calls. If all callees are full, a call waits for the
// first callee that has room, and never behind a slow one.
func TestSelectionLeastBusy(t *testing.T) {
	t.Parallel()
	suite.Declared(t, suite.Declaration("invoke: roundrobin", "selection: {by: LeastBusy}", "concurrency: 2"), func(t *testing.T, dev *router.Dev, _ func(string)) {
		var callees []*wamptest.Client
		var boxes []suite.Inbox
		for i := range 3 {
			c, box, _ := suite.Taker(t, dev, i, "roundrobin")
			callees, boxes = append(callees, c), append(boxes, box)
		}
		callers := []*wamptest.Client{suite.Join(t, dev, 0), suite.Join(t, dev, 1), suite.Join(t, dev, 2)}
		var answers []<-chan *wamptest.Message
		for i := range 30 {
			answers = append(answers, callers[i%3].StartCall(suite.URI, i))
		}
		var slow []*wamptest.Message
		for i := range boxes { // each callee gets two calls, and 24 calls wait
			for range 2 {
				m := boxes[i].Next(t)
				if i == 0 {
					slow = append(slow, m)
				} else {
					callees[i].Yield(m, suite.Name(i))
				}
			}
		}
		got := map[string]int{}
		for range 24 {
			select {
			case m := <-boxes[1]:
				callees[1].Yield(m, suite.Name(1))
			case m := <-boxes[2]:
				callees[2].Yield(m, suite.Name(2))
			case <-boxes[0]:
				t.Fatal("a callee with two calls got another")
			case <-time.After(wamptest.Timeout):
				t.Fatal("calls wait although callees have room")
			}
		}
		for _, m := range slow {
			callees[0].Yield(m, suite.Name(0))
		}
		for i, answer := range answers {
			m, err := callers[i%3].Await(answer)
			if err != nil {
				t.Fatal(err)
			}
			got[m.Args[0].(string)]++
		}
		if got[suite.Name(0)] != 2 || got[suite.Name(1)]+got[suite.Name(2)] != 28 {
			t.Errorf("the answers by callee are %v, want 2 from callee 0 and 28 from the others", got)
		}
	})
}

// With LeastBusy and no concurrency limit, calls are spread evenly from the start. Later calls avoid a callee that leaves its calls
// unanswered, on any replica.
func TestLeastBusyAvoidsASlowCallee(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	const each = 5
	for slow := range 3 {
		suite.Declared(t, suite.Declaration("invoke: roundrobin", "selection: {by: LeastBusy}"), func(t *testing.T, dev *router.Dev, _ func(string)) {
			var callees, callers []*wamptest.Client
			var boxes []suite.Inbox
			for i := range 3 {
				c, box, _ := suite.Taker(t, dev, i, "roundrobin")
				callees, boxes, callers = append(callees, c), append(boxes, box), append(callers, suite.Join(t, dev, i))
			}
			var answers []<-chan *wamptest.Message
			for i := range 3 * each {
				answers = append(answers, callers[i%3].StartCall(suite.URI))
			}
			got := make([][]*wamptest.Message, 3)
			for i, box := range boxes {
				for range each {
					got[i] = append(got[i], box.Next(t))
				}
			}
			for i, messages := range got {
				for k, m := range messages {
					if i != slow || k == 0 { // The slow callee answers one call, because that makes its router report its load.
						callees[i].Yield(m)
					}
				}
			}
			call, avoided := 0, 0
			suite.Eventually(t, "20 calls in a row that avoid the slow callee", func() bool {
				call++
				answer := callers[call%3].StartCall(suite.URI)
				var at int
				select {
				case m := <-boxes[0]:
					at = 0
					callees[0].Yield(m)
				case m := <-boxes[1]:
					at = 1
					callees[1].Yield(m)
				case m := <-boxes[2]:
					at = 2
					callees[2].Yield(m)
				case <-time.After(wamptest.Timeout):
					t.Fatalf("no callee got call %d", call)
				}
				if _, err := callers[call%3].Await(answer); err != nil {
					t.Fatal(err)
				}
				if avoided++; at == slow { // The slow callee may get calls until the other callees' loads are reported.
					avoided = 0
				}
				return avoided == 20
			})
			got[slow] = got[slow][1:]
			for _, m := range got[slow] {
				callees[slow].Yield(m)
			}
			for i, answer := range answers {
				if _, err := callers[i%3].Await(answer); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

// With LeastBusy, no waiting call is lost when the replica that chooses the callees leaves, because calls wait at their callers'
// replicas.
func TestLeastBusyOwnerLeaves(t *testing.T) {
	t.Parallel()
	const procedures, calls = 6, 40 // With this many procedures, each replica owns at least one.
	uriOf := func(i int) string { return fmt.Sprintf("%s.p%d", suite.URI, i) }
	var content strings.Builder
	content.WriteString(suite.RealmYAML("realm1", suite.Everything))
	for i := range procedures {
		content.WriteString(strings.NewReplacer(suite.URI, uriOf(i), "name: ", fmt.Sprintf("name: p%d-", i)).Replace(
			suite.Declaration("invoke: random", "selection: {by: LeastBusy}", "concurrency: 1")))
	}
	docs := filepath.Join(t.TempDir(), "docs.yaml")
	if err := os.WriteFile(docs, []byte(content.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	dev := suite.Start(t, 3, func(c *router.DevConfig) { c.Documents = []string{docs} })
	caller := suite.Join(t, dev, 0)
	for i := range procedures {
		for at := range 2 {
			c := suite.Join(t, dev, at)
			if _, err := c.Register(uriOf(i), map[string]any{"invoke": "random"}, func(m *wamptest.Message) {
				time.AfterFunc(20*time.Millisecond, func() { c.Yield(m) })
			}); err != nil {
				t.Fatal(err)
			}
		}
	}
	var answers []<-chan *wamptest.Message
	for range calls {
		for i := range procedures {
			answers = append(answers, caller.StartCall(uriOf(i)))
		}
	}
	drain, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	dev.Routers[2].Drain(drain)
	dev.Routers[2].Close()
	for i, answer := range answers {
		if _, err := caller.Await(answer); err != nil {
			t.Fatalf("call %d: unexpected error: %v", i, err)
		}
	}
}

// A call that waits for the least busy callee can be canceled like any other.
func TestCancelWhileAllAreBusy(t *testing.T) {
	t.Parallel()
	suite.Declared(t, suite.Declaration("invoke: random", "selection: {by: LeastBusy}", "concurrency: 1"), func(t *testing.T, dev *router.Dev, _ func(string)) {
		for at := range dev.Routers {
			busy, box, _ := suite.Taker(t, dev, at, "random")
			caller := suite.Join(t, dev, 0)
			first := caller.StartCall(suite.URI, "first")
			m := box.Next(t)
			for i := range 60 { // canceled calls must not use up the callee's capacity
				mode := []string{"kill", "killnowait", "skip"}[i%3]
				request, answer := caller.StartOptions(suite.URI, nil, nil, mode)
				caller.Cancel(request, map[string]any{"mode": mode})
				if _, err := caller.Await(answer); wamptest.URI(err) != wamp.ErrCanceled {
					t.Errorf("call canceled with mode %s: got error %v, want %v", mode, err, wamp.ErrCanceled)
				}
			}
			last := caller.StartCall(suite.URI, "last")
			for busy.Yield(m); m.Args[0] != "last"; busy.Yield(m) { // Answer canceled calls too, since one may have reached the callee before its CANCEL.
				m = box.Next(t)
			}
			for _, answer := range []<-chan *wamptest.Message{first, last} {
				if _, err := caller.Await(answer); err != nil {
					t.Error(err)
				}
			}
			busy.Kill()
			for _, r := range dev.Routers {
				suite.Eventually(t, "the list empty", func() bool { return len(suite.Listed(r)) == 0 })
			}
		}
	})
}
