package ui

import (
	"context"
	"net/http"
	"reflect"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
)

// groupsPerLookup is the maximum number of groups of calls whose callees one request to a router looks up. It limits the length
// of the URL.
const groupsPerLookup = 100

// callsView is the list of failed or slow calls, as sent to a browser.
type callsView struct {
	Groups []callGroupView `json:"groups"`
	// Routers is the number of routers that have answered.
	Routers int `json:"routers"`
	// Since is the time from which no call is missing, or zero if that is unknown. WholeHour is true if that is an hour ago.
	Since     time.Time `json:"since,omitzero"`
	WholeHour bool      `json:"wholeHour,omitempty"`
}

// callGroupView is a group of failed or slow calls.
type callGroupView struct {
	view.CallGroup
	// Failed is false for slow calls and for the application's own errors.
	Failed bool   `json:"failed"`
	Hint   string `json:"hint,omitempty"`
}

// readFailedCalls fetches the router's recently failed calls, from which the page derives its informational messages.
func (p *peer) readFailedCalls(ctx context.Context) {
	got, err := fetch[view.EndedCalls](ctx, p, "/v1/ended")
	h := p.hub
	h.mu.Lock()
	defer h.mu.Unlock()
	if err != nil || ctx.Err() != nil || !p.connected || reflect.DeepEqual(got, p.failedCalls) {
		return
	}
	p.failedCalls = got
	h.notifyPages(func(page *page) { page.clusterChanged = true })
}

// notices returns the page's informational entries, which need no action. Examples are procedures without a callee,
// unhealthy links, overloads and recent errors.
func (h *hub) notices() []problemView {
	answers := map[string]*view.EndedCalls{}
	for name, p := range h.peers {
		if p.connected && p.failedCalls != nil {
			answers[name] = p.failedCalls
		}
	}
	out := []problemView{}
	ofLinks := view.LinkNotices(h.reportedProblems.Links, time.Now())
	ofPlaces := view.AbandonedCallNotices(h.reportedProblems.AbandonedCalls)
	ofRetained := view.RetainedNotices(h.reportedProblems.RetainedLosses)
	for _, notice := range slices.Concat(
		h.leaseNotices(), h.reportedProblems.Notices, view.MissingCalleeNotices(h.reportedProblems.MissingCallees),
		ofLinks, ofPlaces, view.OverloadNotices(h.reportedProblems.Overloads), view.JobProgressNotices(h.reportedProblems.Jobs, time.Now()), ofRetained,
	) {
		card := newProblemView(&notice)
		card.Severity = informational
		out = append(out, card)
	}
	for _, notice := range view.Notices(view.MergeEndedCalls(answers), time.Now()) {
		out = append(out, problemView{
			Title: notice.Title(), Text: notice.Text, Since: notice.Since, Last: notice.Last,
			Severity: informational, Calls: notice.Reason != view.Reason(view.CauseLoginFailed),
		})
	}
	return mergeByTitle(out)
}

// mergeByTitle combines notices with the same title, such as those about the different errors of one URI.
func mergeByTitle(notices []problemView) []problemView {
	merged := []problemView{}
	for _, notice := range notices {
		at := slices.IndexFunc(merged, func(other problemView) bool { return other.Title == notice.Title })
		if at < 0 {
			merged = append(merged, notice)
			continue
		}
		first := &merged[at]
		first.Text += " " + notice.Text
		if notice.Since.Before(first.Since) {
			first.Since = notice.Since
		}
		if notice.Last.After(first.Last) {
			first.Last = notice.Last
		}
	}
	return merged
}

// calls handles GET /calls. It responds with the groups of failed calls or, with slow=true, of slow calls. It sends all groups
// that the routers keep, so that the page's filter finds each of them.
func (s *Server) calls(w http.ResponseWriter, r *http.Request) {
	all := func(*peer) bool { return true }
	answers := fetchAll[view.EndedCalls](r.Context(), s.hub, "/v1/ended", all)
	slow := r.URL.Query().Get("slow") == "true"
	ended := view.MergeEndedCalls(answers)
	since, wholeHour := ended.CompleteSince(!slow, slow, time.Now())
	groups := slices.DeleteFunc(ended.Groups, func(g view.CallGroup) bool { return !g.Cause.IsListed(!slow, slow) })
	answered := func(p *peer) bool { return answers[p.Name] != nil } // a hanging router would delay each lookup
	for batch := range slices.Chunk(groups, groupsPerLookup) {
		view.FillInCallees(batch, fetchAll[view.Deliveries](r.Context(), s.hub, "/v1/deliveries?"+view.DeliveriesQuery(batch).Encode(), answered))
	}
	shown := make([]callGroupView, len(groups))
	for i := range groups {
		shown[i] = callGroupView{CallGroup: groups[i], Failed: groups[i].Cause.IsFailedCall(), Hint: groups[i].Hint()}
	}
	reply(w, callsView{Groups: shown, Routers: len(answers), Since: since, WholeHour: wholeHour})
}
