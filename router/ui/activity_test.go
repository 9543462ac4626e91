package ui

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
)

// A router that answers GET /v1/activity with 404 is asked again only once per linksPollInterval.
func TestActivityIsUnsupported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		requests := 0
		p := &peer{connected: true, Router: Router{Get: func(_ context.Context, path string) (*http.Response, error) {
			if strings.HasPrefix(path, "/v1/activity") {
				requests++
			}
			return &http.Response{StatusCode: http.StatusNotFound, Body: http.NoBody}, nil
		}}}
		p.hub = &hub{peers: map[string]*peer{"a": p}, pages: map[string]*page{"1": {visibleContent: visibleContent{Registrations: []uint64{1}}}}}
		ctx, cancel := context.WithTimeout(t.Context(), 5*linksPollInterval)
		defer cancel()
		p.poll(ctx)
		if requests == 0 || requests > 6 {
			t.Errorf("%d requests in %v, want 1 to 6", requests, 5*linksPollInterval)
		}
	})
}
