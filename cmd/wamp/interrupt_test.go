package main

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
)

func TestInterruptBeforeTheCountIsAnError(t *testing.T) {
	address := start(t)
	for line, want := range map[string]error{
		"subscribe com.news":                 nil,
		"subscribe com.news --count 2":       context.Canceled,
		"register com.echo --echo":           nil,
		"register com.echo --echo --count 2": context.Canceled,
	} {
		ctx, interrupt := context.WithCancel(t.Context())
		var said output
		root := command()
		root.SetArgs(append(strings.Fields(line), "--address", address))
		root.SetOut(io.Discard)
		root.SetErr(&said)
		ended := make(chan error, 1)
		go func() { ended <- root.ExecuteContext(ctx) }()
		said.until(t, " at ")
		interrupt()
		if err := <-ended; !errors.Is(err, want) {
			t.Errorf("wamp %s ended with %v, want %v", line, err, want)
		}
	}
}
