package transport

import (
	"strings"
	"testing"
)

func TestLongPollPreflightAllowsAuthorization(t *testing.T) {
	address := startServer(t, &Server{Handler: echo, Config: longPoll(LongPollConfig{Path: "/lp"})})
	response, _ := request(t, connect(t, address), "OPTIONS /lp/open HTTP/1.1\r\nHost: router.example\r\n\r\n")
	defer response.Body.Close()
	if allowed := response.Header.Get("Access-Control-Allow-Headers"); !strings.Contains(allowed, "Authorization") {
		t.Errorf("the allowed headers are %q, want Authorization among them", allowed)
	}
}
