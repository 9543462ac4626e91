package http_test

import (
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// requestWarnings receives the log lines about HTTP requests.
type requestWarnings chan string

func (w requestWarnings) Write(line []byte) (int, error) {
	if strings.Contains(string(line), "of an HTTP request") {
		w <- string(line)
	}
	return len(line), nil
}

func TestOptionThatWouldBeDroppedIsRefused(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Documents: realmWithHTTP + "  dialect: Crossbar\n"}, func(t *testing.T, c *routertest.Cluster) {
		web := &suite.Web{T: t, Client: *c.HTTP(), Base: "http://" + c.Address(0) + "/realm1/"}
		for _, test := range []struct{ path, body, refused string }{
			{"publish/com.news?eligible_tenant=acme", "", "eligible_tenant"},
			{"publish/com.news?retain=true", "", "retain"},
			{"publish/com.news?_request_id=7", "", "_request_id"},
			{"publish/com.news?stream=true", "", "stream"},
			{"publish/com.news?webhook&excludeAuthid=ann", "{}", "excludeAuthid"},
			{"publish/com.news?webhook&%65ligible_authid=ann;bob", "{}", "eligible_authid"},
			{"publish/com.news?webhook&retain=true", "{}", "retain"},
			{"publish/com.news?webhook&delivery=7", "{}", ""},
			{"publish", `{"topic": "com.news", "eligible_authrole": ["staff"]}`, "eligible_authrole"},
			{"publish", `{"topic": "com.news", "retain": true}`, "retain"},
			{"publish?exclude=1", `{"topic": "com.news"}`, "exclude"},
			{"publish?cache=1", `{"topic": "com.news", "comment": 1}`, ""},
			{"call/wamp.session.count?rkey=7", "", "rkey"},
			{"call/wamp.session.count?timeout=5", "", "timeout"},
			{"call/wamp.session.count?stream=True", "", "stream"},
			{"call/wamp.session.count?stream=false", "", ""},
			{"call/wamp.session.count", `{"options": {"receive_progress": true}}`, "receive_progress"},
		} {
			want := http.StatusBadRequest
			if test.refused == "" {
				want = http.StatusOK
			}
			if r := web.Post(test.path, test.body); r.Status != want || !strings.Contains(r.Text, test.refused) {
				t.Errorf("%v: the request got %d %s, want %d", test, r.Status, r.Text, want)
			}
		}
	})
}

func TestOptionAmongTheDataIsLoggedOnce(t *testing.T) {
	t.Parallel()
	warnings := make(requestWarnings, 1000)
	cfg := routertest.Config{Documents: realmWithHTTP + "  dialect: Crossbar\n", Logger: slog.New(slog.NewTextHandler(warnings, nil))}
	routertest.Run(t, cfg, func(t *testing.T, c *routertest.Cluster) {
		web := &suite.Web{T: t, Client: *c.HTTP(), Base: "http://" + c.Address(0) + "/realm1/"}
		for _, test := range []struct{ path, body, option string }{
			{"publish/com.news?webhook", `{"options": {"eligible": [1]}}`, "eligible"},
			{"publish/com.news", `{"kwargs": {"eligible_tenant": ["acme"]}}`, "eligible_tenant"},
			{"publish/com.news", `{"kwargs": {"options": {"exclude_authid": ["ann"]}}}`, "exclude_authid"},
			{"publish/com.news", `{"kwargs": {"options": 1}, "options": {"eligible_authid": ["ann"]}}`, ""},
		} {
			for range 2 {
				if r := web.Post(test.path, test.body); r.Status != http.StatusOK {
					t.Fatalf("%v: the request got %d %s, want 200", test, r.Status, r.Text)
				}
			}
			if test.option != "" && (len(warnings) == 0 || !strings.Contains(<-warnings, " option="+test.option+" ")) {
				t.Errorf("%v: the option is not logged", test)
			}
			if len(warnings) > 0 {
				t.Fatalf("%v: unexpected warning: %s", test, <-warnings)
			}
		}
		for i := range 100 {
			web.Post("publish/com.news", fmt.Sprintf(`{"kwargs": {"exclude_%d": 1}}`, i))
		}
		if len(warnings) > 64 {
			t.Errorf("distinct option names caused %d log lines, want at most 64", len(warnings))
		}
	})
}

func TestPageOfAnotherOriginCanReadRetryAfter(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Documents: realmWithHTTP}, func(t *testing.T, c *routertest.Cluster) {
		web := &suite.Web{T: t, Client: *c.HTTP(), Base: "http://" + c.Address(0) + "/realm1/"}
		r := web.Post("publish/com.news", "", "Origin: http://"+c.IP(0)+":3000")
		if !strings.Contains(r.Header.Get("Access-Control-Expose-Headers"), "Retry-After") {
			t.Errorf("the response is %d %v, want Retry-After in Access-Control-Expose-Headers", r.Status, r.Header)
		}
	})
}
