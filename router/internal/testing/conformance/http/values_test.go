package http_test

import (
	"bufio"
	"net/http"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// exactValues are JSON texts that a careless decoder would change.
var exactValues = []string{
	`9007199254740993`, `-9223372036854775808`, `18446744073709551615`, `0.1`, `1.5e+300`,
	`"\u0000JVBERg=="`, `"007"`, `"{\"a\":1}"`, `"a\nb"`, `""`, `null`, `false`, `[]`, `{}`, `{"__proto__":[null,{"id":9007199254740993}]}`,
}

func TestValuesCrossHTTPUnchanged(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 2, Documents: openHTTPRealm}, func(t *testing.T, c *routertest.Cluster) {
		web := virtualWeb(t, c, routertest.Realm)
		response, err := web.Client.Get(web.Base + "events/com.echoed")
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		events := bufio.NewScanner(response.Body)
		for _, f := range wamp.Formats {
			callee, err := wamptest.Enter(t, c.Dial(1, f), wamptest.Hello(routertest.Realm, f), nil)
			if err != nil {
				t.Fatal(err)
			}
			uri := "com.echo." + f.String()
			if _, err := callee.Register(uri, nil, func(m *wamptest.Message) {
				_ = callee.Tell("com.echoed", m.Args...) // the test misses the event if this fails
				callee.Yield(m, m.Args...)
			}); err != nil {
				t.Fatal(err)
			}
			for _, value := range exactValues {
				args := `"args":[` + value + `]`
				if reply := web.Post("call/"+uri, "{"+args+"}"); strings.TrimSpace(reply.Text) != "{"+args+"}" {
					t.Errorf("%v: the result of %s is %d %s", f, value, reply.Status, reply.Text)
				}
				event := ""
				for !strings.HasPrefix(event, "data: ") && events.Scan() {
					event = events.Text()
				}
				if !strings.Contains(event, args) {
					t.Errorf("%v: the event of %s is %s", f, value, event)
				}
			}
		}
	})
}

func TestBodyThatWouldLoseAValueIsRefused(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Documents: openHTTPRealm}, func(t *testing.T, c *routertest.Cluster) {
		web := virtualWeb(t, c, routertest.Realm)
		for body, place := range map[string]string{
			`[1, NaN]`:                   "byte 4",
			`[1, -Infinity]`:             "byte ",
			"[1, \"\xff\"]":              "byte ",
			`[1] [2]`:                    "byte ",
			`{"args": [1], "args": [2]}`: "args",
			`{"args": [1], "order": 2}`:  "order",
			`{"options": {"eligible_authid": ["ann"]}, "options": {}}`: "options",
		} {
			if reply := web.Post("publish/com.news", body); reply.Status != http.StatusBadRequest || !strings.Contains(reply.Text, place) {
				t.Errorf("%q got %d %s, want 400 with %q", body, reply.Status, reply.Text, place)
			}
		}
	})
}
