package contract

import (
	"encoding/json"
	"net/http"
	"path/filepath"
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// Only the active instance's job receives events. Its successor resumes from the saved position, and gets a gap notice if
// events were lost.
func readingJob(t *testing.T, f *fixture) {
	f.start(setup{})
	file := filepath.Join(f.dir, "position")
	one := f.startActive("one", "reading", "POSITION_FILE="+file)
	one.first("position", "")
	two := f.service("two", "JOBS=reading", "POSITION_FILE="+file)
	peer := f.peer(0)
	published := 0
	publish := func(events int) {
		for range events {
			published++
			must.Succeed(t, peer.Publish(t.Context(), "com.news", published, client.PublishOptions{Acknowledge: true}))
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
	testwait.Poll(t, patience, pollInterval, "the last event", func() bool { return slices.Contains(received(), published) })
	two.stop()
	if got := received(); !slices.Equal(got, []int{1, 2, 3, 4, 5, 6, 7, 8, 9, 10}) || len(two.all("gap", "")) > 0 {
		t.Errorf("the jobs received the events %v and %d gap notices, want 1 to 10 and none", got, len(two.all("gap", "")))
	}

	// Publish more events than the 20 that the history keeps, so that the next job finds a gap.
	publish(25)
	three := f.startActive("three", "reading", "POSITION_FILE="+file)
	if first := three.first("received", ""); first.Args[0] != 16 || len(three.all("gap", "")) == 0 {
		t.Errorf("the job resumed at event %d after %d gap notices, want event 16 after a notice", first.Args[0], len(three.all("gap", "")))
	}
}

// A stuck job reports its backlog of events to its router. If those events are lost, the job's successor reports the loss.
func readingBacklog(t *testing.T, f *fixture) {
	f.start(setup{lease: "5s"})
	file := "POSITION_FILE=" + filepath.Join(f.dir, "position")
	one := f.startActive("one", "reading", file, "STUCK_AT=4")
	one.first("position", "")
	peer := f.peer(0)
	publish := func(first, last int) {
		for n := first; n <= last; n++ {
			must.Succeed(t, peer.Publish(t.Context(), "com.news", n, client.PublishOptions{Acknowledge: true}))
		}
	}
	publish(1, 13)
	f.awaitReading("half of the history", func(r view.JobProgress) bool { return r.Backlog == 10 && r.HistoryFraction == 0.5 })
	publish(14, 30)
	f.awaitReading("more than the history", func(r view.JobProgress) bool {
		return r.Backlog == 27 && r.BacklogExceedsHistory && r.LastPossibleLoss.IsZero()
	})
	one.stop()
	f.startActive("two", "reading", file)
	f.awaitReading("a loss", func(r view.JobProgress) bool { return r.Backlog == 0 && !r.LastLoss.IsZero() })
}

// awaitReading waits until the first router reports a job's progress for which wanted returns true.
func (f *fixture) awaitReading(what string, wanted func(view.JobProgress) bool) {
	f.t.Helper()
	testwait.Poll(f.t, patience, pollInterval, "a reading with "+what, func() bool {
		request, err := http.NewRequestWithContext(f.t.Context(), http.MethodGet, "http://"+f.replicas[0].Admin+"/v1/problems", http.NoBody)
		must.Succeed(f.t, err)
		response, err := http.DefaultClient.Do(request)
		must.Succeed(f.t, err)
		defer response.Body.Close()
		var reported view.Problems
		must.Succeed(f.t, json.NewDecoder(response.Body).Decode(&reported))
		return slices.ContainsFunc(reported.Jobs, wanted)
	})
}
