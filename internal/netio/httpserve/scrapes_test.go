package httpserve

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// slowReader is a ResponseWriter whose writes block for a while, like those to a slow client.
type slowReader struct {
	*httptest.ResponseRecorder
	takes time.Duration
}

func (r slowReader) Write(b []byte) (int, error) {
	time.Sleep(r.takes)
	return r.ResponseRecorder.Write(b)
}

// newScraper wraps a handler that takes 100 ms in ShareScrapes. It returns a function that performs a scrape, and a counter of the
// responses that the handler has generated.
func newScraper() (scrape func(accept string, takes time.Duration) string, made *atomic.Int32) {
	made = new(atomic.Int32)
	h := ShareScrapes(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		time.Sleep(100 * time.Millisecond)
		fmt.Fprint(w, r.Header.Get("Accept"), made.Add(1))
	}))
	return func(accept string, takes time.Duration) string {
		request := httptest.NewRequest(http.MethodGet, "/metrics", nil)
		request.Header.Set("Accept", accept)
		w := slowReader{httptest.NewRecorder(), takes}
		h.ServeHTTP(w, request)
		return w.Body.String()
	}, made
}

func TestOverlappingScrapesShareAResponse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		scrape, _ := newScraper()
		var all sync.WaitGroup
		for range 50 {
			all.Go(func() {
				if got := scrape("text", 0); got != "text1" {
					t.Errorf("an overlapping scrape got %q, want text1", got)
				}
			})
		}
		all.Wait()
		if got := scrape("text", 0); got != "text2" {
			t.Errorf("a later scrape got %q, want text2", got)
		}
	})
}

func TestSlowReadersKeepFewResponses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		scrape, made := newScraper()
		var all sync.WaitGroup
		for range 10 {
			all.Go(func() { scrape("text", 25*time.Second) })
			time.Sleep(2 * time.Second)
		}
		began := time.Now()
		if got := scrape("protobuf", 0); got != "protobuf3" || time.Since(began) > time.Second {
			t.Errorf("another format got %q after %v, want protobuf3 within a second", got, time.Since(began))
		}
		for i := range 10 {
			all.Go(func() { scrape(fmt.Sprint("format", i), 25*time.Second) })
		}
		time.Sleep(2 * time.Second)
		if made.Load() != maxResponses+1 {
			t.Errorf("%d responses were generated, want %d", made.Load(), maxResponses+1)
		}
		all.Wait()
	})
}
