package operations_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// series returns the metrics of all routers as a Prometheus with native histograms reads them,
// by name and labels.
func series(t *testing.T, dev *router.Dev) map[string][]*dto.Metric {
	t.Helper()
	all := map[string][]*dto.Metric{}
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	for _, r := range dev.Routers {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+r.AdminAddress()+"/metrics", nil)
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("Accept", string(expfmt.NewFormat(expfmt.TypeProtoDelim)))
		response, err := client.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		decoder := expfmt.NewDecoder(response.Body, expfmt.ResponseFormat(response.Header))
		for {
			var family dto.MetricFamily
			if err := decoder.Decode(&family); errors.Is(err, io.EOF) {
				break
			} else if err != nil {
				t.Fatal(err)
			}
			for _, m := range family.Metric {
				name := family.GetName()
				for _, label := range m.Label {
					name += " " + label.GetValue()
				}
				all[name] = append(all[name], m)
			}
		}
		_ = response.Body.Close()
	}
	return all
}

func counted(all map[string][]*dto.Metric, name string) (n int) {
	for _, m := range all[name] {
		n += int(m.GetCounter().GetValue())
	}
	return n
}

// awaitCounted waits until n calls are in the metrics. A router counts a call after it has sent the answer.
func awaitCounted(t *testing.T, dev *router.Dev, n int) {
	t.Helper()
	suite.Eventually(t, fmt.Sprint(n, " calls are counted"), func() bool {
		all, ended, timed := series(t, dev), 0, 0
		for name, metrics := range all {
			switch family, _, _ := strings.Cut(name, " "); family {
			case "wamp_router_procedure_calls_total":
				ended += counted(all, name)
			case "wamp_router_procedure_call_duration_seconds":
				for _, m := range metrics {
					timed += int(m.GetHistogram().GetSampleCount())
				}
			}
		}
		return min(ended, timed) >= n
	})
}

// Each call of a declared procedure is counted once under its outcome, whichever replica has the callee.
func TestProcedureCalls(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	suite.Declared(t, suite.Declaration("invoke: roundrobin", "latencyTarget: 20ms"), func(t *testing.T, dev *router.Dev, _ func(string)) {
		caller, calls := suite.Join(t, dev, 0), 0
		ends := func(outcome string, answer <-chan *wamptest.Message) {
			t.Helper()
			_, err := caller.Await(answer)
			calls++
			awaitCounted(t, dev, calls)
			if got := counted(series(t, dev), "wamp_router_procedure_calls_total exact "+outcome+" "+suite.URI+" realm1"); got != 1 {
				t.Errorf("%d calls ended in %s, want 1: %v", got, outcome, err)
			}
		}
		ends("no_callee", caller.StartCall(suite.URI))

		callee, calls1, _ := suite.Taker(t, dev, 1, "roundrobin")
		answer := caller.StartCall(suite.URI)
		m := calls1.Next(t)
		time.Sleep(30 * time.Millisecond)
		callee.Yield(m)
		ends("ok", answer)

		answer = caller.StartCall(suite.URI)
		callee.Fail(calls1.Next(t), "com.example.error")
		ends("error", answer)

		answer = caller.StartCall(suite.URI)
		callee.Fail(calls1.Next(t), wamp.ErrUnavailable)
		ends("unavailable", answer)

		// A call that times out before a busy router has routed it reaches no callee, so the timeout must not be short.
		_, answer = caller.StartOptions(suite.URI, map[string]any{"timeout": 2000}, nil)
		calls1.Next(t)
		ends("timeout", answer)

		request, answer := caller.StartOptions(suite.URI, nil, nil)
		calls1.Next(t)
		caller.Cancel(request, nil)
		ends("canceled", answer)

		answer = caller.StartCall(suite.URI)
		calls1.Next(t)
		callee.Kill()
		ends("lost", answer)

		all := series(t, dev)
		of := " exact " + suite.URI + " realm1"
		duration, wait := all["wamp_router_procedure_call_duration_seconds"+of][0].Histogram, all["wamp_router_procedure_call_wait_seconds"+of][0].Histogram
		if int(duration.GetSampleCount()) != calls || duration.GetSampleSum() < 0.03 || duration.GetSampleSum() > suite.Patience.Seconds() {
			t.Errorf("the duration histogram has %d calls and %v s, want %d calls and at least 0.03 s", duration.GetSampleCount(), duration.GetSampleSum(), calls)
		}
		if len(duration.PositiveSpan) == 0 || len(duration.Bucket) == 0 || duration.Bucket[0].GetUpperBound() != 1.0/1024 {
			t.Errorf("the histogram is not both native and classic: %v", duration)
		}
		if last := duration.Bucket[len(duration.Bucket)-1]; int(last.GetCumulativeCount()) != calls {
			t.Errorf("%d of %d calls took at most %v s, want all", last.GetCumulativeCount(), calls, last.GetUpperBound())
		}
		// A callee answered three of the calls, and one call found no callee.
		if wait.GetSampleCount() != 4 {
			t.Errorf("the wait histogram has %d calls, want 4", wait.GetSampleCount())
		}
		if late := counted(all, "wamp_router_procedure_calls_late_total"+of); late < 1 || late > calls {
			t.Errorf("%d calls were late, want 1 to %d", late, calls)
		}
	})
}

// A call that matches a declared pattern is counted under that pattern rather than its own URI, so clients cannot create series.
func TestOnlyDeclaredProceduresAreCounted(t *testing.T) {
	t.Parallel()
	suite.Declared(t, suite.Declaration("match: prefix"), func(t *testing.T, dev *router.Dev, rewrite func(string)) {
		caller, echo := suite.Join(t, dev, 0), suite.Join(t, dev, 1)
		register := func(uri, match string) {
			t.Helper()
			if _, err := echo.Register(uri, map[string]any{"match": match}, func(m *wamptest.Message) { echo.Yield(m) }); err != nil {
				t.Fatal(err)
			}
		}
		register(suite.URI, "prefix")
		register(suite.URI+".own", "exact")
		register("com.other", "exact")
		call := func(uri string) {
			t.Helper()
			if _, err := caller.Call(uri); err != nil {
				t.Fatal(err)
			}
		}
		for i := range 3 {
			call(fmt.Sprint(suite.URI, ".", i))
			call(suite.URI + ".own")
			call("com.other")
		}
		count := func() (total, procedures int) {
			all := series(t, dev)
			for name := range all {
				if strings.HasPrefix(name, "wamp_router_procedure_calls_total") && strings.Contains(name, " ok ") {
					procedures++
					total += counted(all, name)
				}
			}
			return total, procedures
		}
		awaitCounted(t, dev, 3)
		if total, procedures := count(); total != 3 || procedures != 1 {
			t.Errorf("%d calls of %d procedures, want 3 of 1", total, procedures)
		}
		rewrite("")
		if _, procedures := count(); procedures != 0 {
			t.Errorf("%d procedures are counted, and none is declared", procedures)
		}
		rewrite(suite.Declaration("match: prefix"))
		call(suite.URI + ".again")
		awaitCounted(t, dev, 1)
		if total, procedures := count(); total != 1 || procedures != 1 {
			t.Errorf("declared again: %d calls of %d procedures, want 1 of 1", total, procedures)
		}
	})
}

// If an exact declaration and a pattern match the same URI, a call is counted under the declaration whose callee gets it. Without
// any callee, it is counted under the exact declaration.
func TestCallsOfAnExactProcedureAndAPattern(t *testing.T) {
	t.Parallel()
	pattern := strings.NewReplacer("name: whoami", "name: pattern", suite.URI, "com.").Replace(suite.Declaration("match: prefix"))
	suite.Declared(t, suite.Declaration("invoke: roundrobin")+pattern, func(t *testing.T, dev *router.Dev, _ func(string)) {
		caller, callee := suite.Join(t, dev, 0), suite.Join(t, dev, 1)
		calls := func(kind, of string) int {
			return counted(series(t, dev), "wamp_router_procedure_calls_total "+kind+" "+of+" realm1")
		}
		if _, err := caller.Call(suite.URI); err == nil {
			t.Fatal("a call without a callee succeeded")
		}
		for i, c := range []struct{ uri, match string }{{"com.", "prefix"}, {suite.URI, "exact"}} {
			if _, err := callee.Register(c.uri, map[string]any{"match": c.match, "invoke": "roundrobin"}, func(m *wamptest.Message) { callee.Yield(m) }); err != nil {
				t.Fatal(err)
			}
			if _, err := caller.Call(suite.URI); err != nil {
				t.Fatal(err)
			}
			awaitCounted(t, dev, 2+i)
			if exact, prefix := calls("exact ok", suite.URI), calls("prefix ok", "com."); exact != i || prefix != 1 {
				t.Errorf("%s has callees: %d calls of the exact procedure and %d of the pattern, want %d and 1", c.uri, exact, prefix, i)
			}
		}
		if n := calls("exact no_callee", suite.URI); n != 1 {
			t.Errorf("the exact procedure counts %d calls without a callee, want 1", n)
		}
	})
}
