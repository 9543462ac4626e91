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

// fetchAllTimeout is how long a request to all routers waits for the slowest router.
const fetchAllTimeout = 3 * time.Second

// seriesView is the time series of the last minutes' calls, for the page's charts. It covers the whole cluster, or one
// service or procedure.
type seriesView struct {
	// Step and Length are in seconds.
	Step   int64 `json:"step"`
	Length int64 `json:"length"`
	// Points holds one point for each Step in the period that the routers cover, the oldest first.
	Points []view.Point `json:"points"`
	// Routers maps a router's name to its own series, with Recent cleared. It is empty if the request selects a service or
	// procedure.
	Routers map[string]*view.Series `json:"routers"`
	// Recent holds the call counts of each service or procedure in the last RecentSeconds.
	Recent        []view.RecentCalls `json:"recent"`
	RecentSeconds int64              `json:"recentSeconds"`
}

// series handles GET /series. It responds with the sum of all routers' time series, and accepts the same query as a router's
// GET /v1/series.
func (s *Server) series(w http.ResponseWriter, r *http.Request) {
	query := url.Values{}
	for _, name := range []string{"realm", "service", "uri", "match"} {
		if value := r.URL.Query().Get(name); value != "" {
			query.Set(name, value)
		}
	}
	answers := fetchAll[view.Series](r.Context(), s.hub, "/v1/series?"+query.Encode(), func(*peer) bool { return true })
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
		// If a router has not reported the newest time step yet, omit that step. Its partial sum would look like a drop in
		// calls.
		if series.Latest == newest-step {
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

// fetchAll requests path from each connected router for which wanted returns true. It returns a map from router names to the
// successful responses.
func fetchAll[T any](ctx context.Context, h *hub, path string, wanted func(*peer) bool) map[string]*T {
	h.mu.Lock()
	peers := maps.Clone(h.peers)
	maps.DeleteFunc(peers, func(_ string, p *peer) bool { return !p.connected || !wanted(p) })
	h.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, fetchAllTimeout)
	defer cancel()
	// Ignore errors, because the page reports unreachable routers elsewhere.
	answers, _ := view.QueryAll(peers, len(peers), func(p *peer) (*T, error) { return fetch[T](ctx, p, path) })
	return answers
}

// realm handles GET /realm. It responds with the sessions and topics of a realm. Join times are fetched from each session's
// own router, because no other router stores them.
func (s *Server) realm(w http.ResponseWriter, r *http.Request) {
	path := "/v1/realm?" + url.Values{"realm": {r.URL.Query().Get("realm")}, "match": {r.URL.Query().Get("match")}}.Encode()
	realm, err := fetchFromPrimary[v1alpha1.RouterRealm](r.Context(), s.hub, path)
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
	for _, other := range fetchAll[v1alpha1.RouterRealm](r.Context(), s.hub, path, func(p *peer) bool { return lacking[p.Name] }) {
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
