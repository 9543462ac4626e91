package ui

import (
	"context"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// slowRouter is how long a request to all routers waits for one of them.
const slowRouter = 3 * time.Second

// seriesView is the calls of the last minutes in the whole cluster, or those of one subject.
type seriesView struct {
	// Step and Length are in seconds.
	Step   int64 `json:"step"`
	Length int64 `json:"length"`
	// Points has one for each step that a router knows, the oldest first.
	Points []view.Point `json:"points"`
	// Routers has the series of each router without Recent. It is empty for a subject.
	Routers map[string]*view.Series `json:"routers"`
	// Recent has the calls of each subject in the last RecentSeconds.
	Recent        []view.RecentCalls `json:"recent"`
	RecentSeconds int64              `json:"recentSeconds"`
}

// series serves the sum of the series of all routers. The query is that of GET /v1/series.
func (s *Server) series(w http.ResponseWriter, r *http.Request) {
	query := url.Values{}
	for _, name := range []string{"realm", "service", "uri", "match"} {
		if value := r.URL.Query().Get(name); value != "" {
			query.Set(name, value)
		}
	}
	answers := askAll[view.Series](r.Context(), s.hub, "/v1/series?"+query.Encode(), func(*peer) bool { return true })
	sum := sumSeries(answers)
	if len(query) > 0 {
		clear(sum.Routers)
	}
	reply(w, sum)
}

func sumSeries(answers map[string]*view.Series) *seriesView {
	step := int64(view.SeriesStep.Seconds())
	length := int64(view.SeriesLength.Seconds())
	out := &seriesView{Step: step, Length: length, Points: []view.Point{}, Routers: answers, Recent: []view.RecentCalls{}}
	maps.DeleteFunc(answers, func(_ string, series *view.Series) bool { return series.Latest == 0 })
	if len(answers) == 0 {
		return out
	}
	var newest int64
	for _, series := range answers {
		newest = max(newest, series.Latest)
	}
	first := newest
	last := newest
	sums := map[int64]view.Point{}
	recent := map[view.Subject]view.RecentCalls{}
	for _, series := range answers {
		first = min(first, series.First)
		if series.Latest == newest-step { // it has not ended the newest step yet, which would look like a drop
			last = series.Latest
		}
		for _, point := range series.Points {
			sum := sums[point.At]
			sum.Add(point)
			sums[point.At] = sum
		}
		for _, calls := range series.Recent {
			sum := recent[calls.Subject]
			sum.Subject = calls.Subject
			sum.Add(calls.Point)
			recent[calls.Subject] = sum
		}
		series.Recent = nil
	}
	for at := max(first, last-length+step); at <= last; at += step {
		point := sums[at]
		point.At = at
		out.Points = append(out.Points, point)
	}
	out.Recent = slices.AppendSeq(out.Recent, maps.Values(recent))
	out.RecentSeconds = min(view.RecentSteps*step, newest-first+step)
	return out
}

// askAll requests a path from the connected routers that wanted selects. It returns the answers by router.
func askAll[T any](ctx context.Context, h *hub, path string, wanted func(*peer) bool) map[string]*T {
	h.mu.Lock()
	peers := maps.Clone(h.peers)
	maps.DeleteFunc(peers, func(_ string, p *peer) bool { return !p.connected || !wanted(p) })
	h.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, slowRouter)
	defer cancel()
	// The page shows routers that do not answer in another place.
	answers, _ := view.AskAll(peers, len(peers), func(p *peer) (*T, error) { return ask[T](ctx, p, path) })
	return answers
}

// realm serves the sessions and topics of a realm. The age of a session is known only to its own router.
func (s *Server) realm(w http.ResponseWriter, r *http.Request) {
	path := "/v1/realm?" + url.Values{"realm": {r.URL.Query().Get("realm")}, "match": {r.URL.Query().Get("match")}}.Encode()
	realm, err := one[v1alpha1.RouterRealm](r.Context(), s.hub, path)
	if err != nil {
		fail(w, err)
		return
	}
	lacking := map[string]bool{}
	for i := range realm.Sessions {
		if realm.Sessions[i].Joined == 0 {
			lacking[realm.Sessions[i].Replica] = true
		}
	}
	joined := map[uint64]int64{}
	for _, other := range askAll[v1alpha1.RouterRealm](r.Context(), s.hub, path, func(p *peer) bool { return lacking[p.Name] }) {
		for _, session := range other.Sessions {
			joined[session.Session] = max(joined[session.Session], session.Joined)
		}
	}
	for i := range realm.Sessions {
		session := &realm.Sessions[i]
		session.Joined = max(session.Joined, joined[session.Session])
	}
	reply(w, realm)
}
