package ui

import (
	"context"
	"net/http"
	"reflect"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
)

// shownGroups is the maximum number of groups of failed or slow calls in one response to a browser.
const shownGroups = 100

// groupView is a group of failed or slow calls.
type groupView struct {
	view.CallGroup
	// Failed is false for slow calls and for the application's own errors.
	Failed bool   `json:"failed"`
	Hint   string `json:"hint,omitempty"`
}

// readFailedCalls fetches the router's recently failed calls, from which the page derives its informational messages.
// Routers before 0.6.0 report none.
func (p *peer) readEnded(ctx context.Context) {
	got, err := fetch[view.EndedCalls](ctx, p, "/v1/ended")
	h := p.hub
	h.mu.Lock()
	defer h.mu.Unlock()
	if err != nil || ctx.Err() != nil || !p.connected || reflect.DeepEqual(got, p.ended) {
		return
	}
	p.ended = got
	h.notifyPages(func(page *page) { page.cluster = true })
}

// notices returns the page's informational entries, which need no action. Examples are procedures without a callee,
// unhealthy links, overloads and recent errors.
func (h *hub) notices() []problemView {
	answers := map[string]*view.EndedCalls{}
	for name, p := range h.peers {
		if p.connected && p.ended != nil {
			answers[name] = p.ended
		}
	}
	out := []problemView{}
	ofLinks := view.LinkNotices(h.reported.Links, time.Now())
	ofPlaces := view.KeptPlaceNotices(h.reported.KeptPlaces)
	ofRetained := view.RetainedNotices(h.reported.RetainedLosses)
	for _, notice := range slices.Concat(
		view.VacancyNotices(h.reported.Vacancies),
		ofLinks, ofPlaces, view.OverloadNotices(h.reported.Overloads), view.JobProgressNotices(h.reported.Jobs, time.Now()), ofRetained,
	) {
		card := newProblemView(&notice)
		card.Severity = informational
		out = append(out, card)
	}
	for _, notice := range view.Notices(view.MergeEndedCalls(answers), time.Now()) {
		out = append(out, problemView{
			Problem:  Problem{Title: notice.Title(), Text: notice.Text},
			Severity: informational, Calls: notice.Reason != view.Reason(view.CauseLoginFailed),
		})
	}
	return out
}

// calls handles GET /calls. It responds with the latest groups of failed calls or, with slow=true, of slow calls.
func (s *Server) calls(w http.ResponseWriter, r *http.Request) {
	all := func(*peer) bool { return true }
	answers := fetchAll[view.EndedCalls](r.Context(), s.hub, "/v1/ended", all)
	slow := r.URL.Query().Get("slow") == "true"
	groups := slices.DeleteFunc(view.MergeEndedCalls(answers).Groups, func(g view.CallGroup) bool { return !g.Cause.IsListed(!slow, slow) })
	total := len(groups)
	groups = groups[:min(total, shownGroups)]
	if total > 0 {
		view.NameCallees(groups, fetchAll[view.Deliveries](r.Context(), s.hub, "/v1/deliveries?"+view.DeliveriesQuery(groups).Encode(), all))
	}
	shown := make([]groupView, len(groups))
	for i := range groups {
		shown[i] = groupView{CallGroup: groups[i], Failed: groups[i].Cause.IsFailedCall(), Hint: groups[i].Hint()}
	}
	reply(w, map[string]any{"groups": shown, "total": total, "routers": len(answers)})
}
