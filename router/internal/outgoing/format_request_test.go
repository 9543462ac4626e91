package outgoing

import (
	"fmt"
	"net/http"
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

// In the Crossbar dialect, a text response is decoded with its declared character set, as the RESTCallee of Crossbar.io 26.1 does.
func TestResponseCharset(t *testing.T) {
	for _, c := range []struct {
		crossbar          bool
		contentType, want string
	}{
		{true, "text/plain; charset=ISO-8859-1", "ä"},
		{true, "text/xml; charset=windows-1252", "ä"},
		{true, "application/octet-stream", "[228]"},
		{false, "text/plain; charset=ISO-8859-1", "[228]"},
	} {
		got := requestFormat{crossbar: c.crossbar}.answer(&attempt{header: http.Header{"Content-Type": {c.contentType}}}, []byte{0xe4})
		args, _, err := got.payload.Decode()
		if err != nil || fmt.Sprint(args[0].(map[string]any)["content"]) != c.want {
			t.Errorf("case %+v: got the result %v, %v", c, args, err)
		}
	}
}

func TestDeclaredParametersAreKept(t *testing.T) {
	for _, declared := range []string{"only=a", "only=a;b", "only=5%"} {
		for _, reference := range []string{"", "items"} {
			got, err := resolveBelow("https://a.test/?"+declared, reference, map[string][]string{"n": {"1"}, "only": {"own"}})
			if want := "https://a.test/" + reference + "?n=1&" + declared; got != want {
				t.Errorf("got %q, %v; want %s", got, err, want)
			}
		}
	}
}

func TestParameterWithoutAValueStaysAsWritten(t *testing.T) {
	for _, c := range []struct {
		declared, reference string
		params              map[string][]string
		want                string
	}{
		{"", "?wsdl", nil, "wsdl"},
		{"", "?wsdl=", nil, "wsdl="},
		{"?wsdl", "", nil, "wsdl"},
		{"?b", "?a&c=&d=1", nil, "a&b&c=&d=1"},
		{"", "?a%20b", nil, "a+b"},
		{"?a=", "?a", nil, "a="},
		{"?a", "?a=1", nil, "a"},
		{"", "?=", nil, "="},
		{"", "?a", map[string][]string{"a": {"1"}, "b": {""}}, "a&a=1&b="},
	} {
		got, err := resolveBelow("https://a.test/"+c.declared, c.reference, c.params)
		if got != "https://a.test/?"+c.want {
			t.Errorf("%+v: got %q, %v", c, got, err)
		}
	}
}
