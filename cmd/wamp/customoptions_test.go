package main

import (
	"regexp"
	"strings"
	"testing"
)

func TestSubscribePrintsCustomOptionsOnlyAsJSONOrYAML(t *testing.T) {
	address := start(t)
	for format, want := range map[string]string{
		"json": `^\{"topic":"com.news","publication":\d+,"args":\["open"\],"custom":\{"_request_id":"4711"\}\}\n$`,
		"yaml": `\ncustom:\n  "_request_id": "4711"\n$`,
		"":     `^\S+  com.news  "open"\n$`,
	} {
		args := []string{"subscribe", "com.news", "--count", "1", "--address", address}
		if format != "" {
			args = append(args, "-o", format)
		}
		var events, said output
		ended := make(chan int, 1)
		go func() { ended <- run(args, strings.NewReader(""), &events, &said) }()
		said.until(t, "subscribed to")
		expect(t, "", "", "publish", "com.news", "open", "--option", "_request_id=4711", "--address", address,
			"--option", "_traceparent=00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01")
		if code := <-ended; code != 0 || !regexp.MustCompile(want).MatchString(events.String()) {
			t.Errorf("subscribe exited with %d and printed %q, want 0 and a match for %s", code, events.String(), want)
		}
	}
}
