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

// reader takes some time to read a response.
type reader struct {
	*httptest.ResponseRecorder
	takes time.Duration
}

func (r reader) Write(b []byte) (int, error) {
	time.Sleep(r.takes)
	return r.ResponseRecorder.Write(b)
}

// source returns a function that scrapes a handler whose responses take 100 ms, and the number of its responses.
func source() (scrape func(accept string, takes time.Duration) string, made *atomic.Int32) {
	made = new(atomic.Int32)
	h := ShareScrapes(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		time.Sleep(100 * time.Millisecond)
		fmt.Fprint(w, r.Header.Get("Accept"), made.Add(1))
	}))
	return func(accept string, takes time.Duration) string {
		request := httptest.NewRequest(http.MethodGet, "/metrics", nil)
		request.Header.Set("Accept", accept)
		w := reader{httptest.NewRecorder(), takes}
		h.ServeHTTP(w, request)
		return w.Body.String()
	}, made
}

func TestOverlappingScrapesShareAResponse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		scrape, _ := source()
		var all sync.WaitGroup
		for range 50 {
			all.Go(func() {
				if got := scrape("text", 0); got != "text1" {
					t.Errorf("an overlapping scrape got %q", got)
				}
			})
		}
		all.Wait()
		if got := scrape("text", 0); got != "text2" {
			t.Errorf("a later scrape got %q", got)
		}
	})
}

func TestSlowReadersKeepFewResponses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		scrape, made := source()
		var all sync.WaitGroup
		for range 10 {
			all.Go(func() { scrape("text", 25*time.Second) })
			time.Sleep(2 * time.Second)
		}
		began := time.Now()
		if got := scrape("protobuf", 0); got != "protobuf3" || time.Since(began) > time.Second {
			t.Errorf("another format got %q after %v", got, time.Since(began))
		}
		for i := range 10 {
			all.Go(func() { scrape(fmt.Sprint("format", i), 25*time.Second) })
		}
		time.Sleep(2 * time.Second)
		if made.Load() != maxResponses+1 {
			t.Errorf("%d responses were made, of which one has been read", made.Load())
		}
		all.Wait()
	})
}
