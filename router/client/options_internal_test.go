package client

import "testing"

func TestCustomOptionsAreMarkedForSharing(t *testing.T) {
	for _, test := range []struct {
		options Options
		want    any
	}{
		{Options{"_request_id": "r-42"}, true},
		{Options{"_token": "secret", "x_share_custom": false}, false},
		{Options{"_traceparent": "00-1-2-01", "retain": true}, nil},
	} {
		for _, split := range []func([]any) (outgoingContent, error){splitCallArgs, splitPublishArgs} {
			body, err := split([]any{test.options})
			if got := body.options["x_share_custom"]; err != nil || got != test.want {
				t.Errorf("%v got the mark %v and the error %v, want %v", test.options, got, err, test.want)
			}
		}
	}
}
