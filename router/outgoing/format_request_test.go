package outgoing

import (
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestDescribedRequests(t *testing.T) {
	to := &target{url: "https://a.test/v1/?key=k", method: "POST"}
	for kwargs, want := range map[string]string{
		`{"url": null}`:                                          "POST https://a.test/v1/?key=k",
		`{"method": "get", "url": "a b/ü?x=1"}`:                  "GET https://a.test/v1/a%20b/%C3%BC?key=k&x=1",
		`{"url": "/v1/a", "params": {"q": "&=#", "key": "own"}}`: "POST https://a.test/v1/a?key=k&q=%26%3D%23",
		`{"url": "https://b.test/v1/"}`:                          "not below",
		`{"url": "http://a.test/v1/"}`:                           "not below",
		`{"url": "//me@a.test/v1/"}`:                             "not below",
		`{"url": "/v10"}`:                                        "not below",
		`{"url": "../admin"}`:                                    "not below",
		`{"url": "%2e%2e%2fadmin"}`:                              "not below",
		`{"url": "..;/admin"}`:                                   "not below",
		`{"url": "%zz"}`:                                         "url is malformed",
		`{"method": "TRACE"}`:                                    "not supported",
		`{"headers": {"host": "b.test"}}`:                        "cannot be set",
		`{"headers": {"A": ["1\r\nB: 2"]}}`:                      "line break",
		`{"body": {}}`:                                           "where a string is needed",
		`{"params": []}`:                                         "where a dictionary is needed",
		`{"uri": "a"}`:                                           `unknown argument "uri"`,
	} {
		r, err := requestFormat{}.request(to, &message{payload: wamp.Payload{Format: wamp.JSON, Kwargs: []byte(kwargs)}})
		if err != nil && !strings.Contains(err.Error(), want) || err == nil && r.method+" "+r.url != want {
			t.Errorf("%s: %+v, %v; want %s", kwargs, r, err, want)
		}
	}
}
