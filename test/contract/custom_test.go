package contract

import (
	"slices"
	"strconv"
	"strings"
	"testing"
)

// A publisher's custom options reach a subscriber at another router, and do not leak into later events. Options above the
// routers' limit of 4 KiB fail their publication.
func customEventOptions(t *testing.T, f *fixture) {
	f.start(setup{routers: 2})
	subscriber := f.caller(addressEnv(f.address(1)), "FOLLOW=com.news")
	publisher := f.caller(addressEnv(f.address(0)))
	tooLarge := callOf("too large", "com.news", -1).as("publish")
	tooLarge.Custom = map[string]string{"_padding": strings.Repeat("x", 4096)}
	if got, want := publisher.do(tooLarge).Error, "wamp.error.invalid_argument"; got != want {
		t.Errorf("publishing with options above the limit: got the error %q, want %q", got, want)
	}
	events := []struct {
		custom map[string]string
		want   string
	}{
		{map[string]string{"_request_id": "r-42 für €", "_lang": "de"}, "r-42 für €"},
		{nil, ""},
		{map[string]string{"_request_id": "r-44"}, "r-44"},
	}
	for i, e := range events {
		publication := callOf(strconv.Itoa(i), "com.news", i).as("publish")
		publication.Custom = e.custom
		if answer := publisher.do(publication); answer.Error != "" {
			t.Fatalf("publishing event %d: %s", i, answer.Error)
		}
		got := subscriber.nth(i+1, "received", "")
		if !slices.Equal(got.Args, []int{i}) || got.RequestID != e.want {
			t.Errorf("event %d arrived with the arguments %v and the request id %q, want [%d] and %q", i, got.Args, got.RequestID, i, e.want)
		}
	}
}
