package client_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/client"
)

func answerNothing(context.Context, *client.Invocation) (any, error) { return nil, nil }

func TestRegisterReturnsMistakesAtOnce(t *testing.T) {
	service := client.NewService()
	service.Procedure("com.declared", answerNothing)
	if _, err := service.Register("com.added", answerNothing); err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		uri     string
		options client.RegisterOptions
		want    string
	}{
		{uri: "com.my lamp", want: "invalid_uri"},
		{uri: "com.devices.", want: "invalid_uri"},
		{uri: "wamp.lamp", want: "reserved"},
		{uri: "com.declared", want: "already has a handler"},
		{uri: "com.added", options: client.RegisterOptions{Match: client.MatchExact}, want: "already has a handler"},
		{uri: "com.lamp", options: client.RegisterOptions{Match: "regexp"}, want: "regexp"},
		{uri: "com.lamp", options: client.RegisterOptions{Invoke: "fastest"}, want: "fastest"},
		{uri: "com.lamp", options: client.RegisterOptions{Concurrency: -1}, want: "Concurrency"},
	} {
		if _, err := service.Register(test.uri, answerNothing, test.options); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("Register(%q, %+v) = %v, want an error with %q", test.uri, test.options, err, test.want)
		}
	}
	if _, err := service.Register("com.lamp", nil); err == nil {
		t.Error("Register accepted a nil handler")
	}
	if _, err := service.Register("com.added", answerNothing, client.RegisterOptions{Match: client.MatchPrefix}); err != nil {
		t.Errorf("Register of the same URI as a prefix: %v", err)
	}
}

func TestAddSubscriptionReturnsMistakesAtOnce(t *testing.T) {
	service := client.NewService()
	if _, err := service.AddSubscription("com..news", func(*client.Event) {}); !errors.Is(err, &client.Error{URI: "wamp.error.invalid_uri"}) {
		t.Errorf("AddSubscription with an empty component = %v, want invalid_uri", err)
	}
	if _, err := service.AddSubscription("com.news", nil); err == nil {
		t.Error("AddSubscription accepted a nil handler")
	}
}
