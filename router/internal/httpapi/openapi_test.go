package httpapi

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestOpenAPIDocumentsAreBuiltOneAtATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := New(Config{})
		server.openAPIPermit <- struct{}{}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		req := &request{server: server, ctx: ctx}
		if text, err := req.reserveOpenAPI(); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("beside another build, reserveOpenAPI() = %q, %v, want it to wait until the request ends", text, err)
		}
	})
}
