package contract

import (
	"encoding/json"
	"net/http"
	"path/filepath"
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// Only the active instance's job receives events. Its successor resumes from the saved position, and gets a gap notice if
// events were lost.
func readingJob(t *testing.T, w *world) {
	w.start(setup{})
	file := filepath.Join(w.dir, "position")
	one := w.active("one", "reading", "POSITION_FILE="+file)
	one.first("position", "")
	two := w.service("two", "JOBS=reading", "POSITION_FILE="+file)
	peer := w.peer(0)
	published := 0
	publish := func(events int) {
		for range events {
			published++
			must(t, peer.Publish(t.Context(), "com.news", published, client.PublishOptions{Acknowledge: true}))
		}
	}
	publish(3)
	one.nth(3, "received", "")
	publish(5)
	one.stop()
	publish(2)
	received := func() (numbers []int) {
		for _, e := range slices.Concat(one.all("received", ""), two.all("received", "")) {
			numbers = append(numbers, e.Args[0])
		}
		return numbers
	}
	eventually(t, "the last event", func() bool { return slices.Contains(received(), published) })
	two.stop()
	if got := received(); !slices.Equal(got, []int{1, 2, 3, 4, 5, 6, 7, 8, 9, 10}) || len(two.all("gap", "")) > 0 {
		t.Errorf("the jobs received the events %v and %d gap notices, want 1 to 10 and none", got, len(two.all("gap", "")))
	}

	// Publish more events than the 20 that the history keeps, so that the next job finds a gap.
	publish(25)
	three := w.active("three", "reading", "POSITION_FILE="+file)
	if first := three.first("received", ""); first.Args[0] != 16 || len(three.all("gap", "")) == 0 {
		t.Errorf("the job resumed at event %d after %d gap notices, want event 16 after a notice", first.Args[0], len(three.all("gap", "")))
	}
}

// A stuck job reports its backlog of events to its router. If those events are lost, the job's successor reports the loss.
func readingBacklog(t *testing.T, w *world) {
	w.start(setup{lease: "5s"})
	file := "POSITION_FILE=" + filepath.Join(w.dir, "position")
	one := w.active("one", "reading", file, "STUCK_AT=4")
	one.first("position", "")
	peer := w.peer(0)
	publish := func(first, last int) {
		for n := first; n <= last; n++ {
			must(t, peer.Publish(t.Context(), "com.news", n, client.PublishOptions{Acknowledge: true}))
		}
	}
	publish(1, 13)
	w.awaitReading("half of the history", func(r view.JobProgress) bool { return r.Backlog == 10 && r.HistoryFraction == 0.5 })
	publish(14, 30)
	w.awaitReading("more than the history", func(r view.JobProgress) bool {
		return r.Backlog == 27 && r.BacklogExceedsHistory && r.LastPossibleLoss.IsZero()
	})
	one.stop()
	w.active("two", "reading", file)
	w.awaitReading("a loss", func(r view.JobProgress) bool { return r.Backlog == 0 && !r.LastLoss.IsZero() })
}

// awaitReading waits until the first router reports a job's progress for which wanted returns true.
func (w *world) awaitReading(what string, wanted func(view.JobProgress) bool) {
	w.t.Helper()
	eventually(w.t, "a reading with "+what, func() bool {
		request, err := http.NewRequestWithContext(w.t.Context(), http.MethodGet, "http://"+w.replicas[0].Admin+"/v1/problems", http.NoBody)
		must(w.t, err)
		response, err := http.DefaultClient.Do(request)
		must(w.t, err)
		defer response.Body.Close()
		var reported view.Problems
		must(w.t, json.NewDecoder(response.Body).Decode(&reported))
		return slices.ContainsFunc(reported.Jobs, wanted)
	})
}
