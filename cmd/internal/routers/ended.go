package routers

import (
	"context"
	"slices"

	"github.com/wamp-operator/wamp-operator/internal/view"
)

func (r *Reader) endedCalls(ctx context.Context) (*view.EndedCalls, error) {
	out := &view.EndedCalls{}
	return out, r.get(ctx, "/v1/ended", nil, out)
}

// EndedCalls returns at most limit groups of failed or slow calls for which the function selects returns true, in the order
// of view.EndedCalls.Sort. It also returns the number of groups cut off, and the error of each router that did not respond.
func (all Readers) EndedCalls(ctx context.Context, selects func(*view.CallGroup) bool, limit int) (ended *view.EndedCalls, omitted int, failures map[string]string) {
	answers, failures := queryAll(all, func(r *Reader) (*view.EndedCalls, error) { return r.endedCalls(ctx) })
	ended = view.MergeEndedCalls(answers)
	ended.Groups = slices.DeleteFunc(ended.Groups, func(g view.CallGroup) bool { return !selects(&g) })
	omitted = max(0, len(ended.Groups)-limit)
	ended.Groups = ended.Groups[:len(ended.Groups)-omitted]
	query := view.DeliveriesQuery(ended.Groups)
	// Errors are ignored: they only leave the callee's instance name empty.
	deliveries, _ := queryAll(all, func(r *Reader) (*view.Deliveries, error) {
		answer := &view.Deliveries{}
		return answer, r.get(ctx, "/v1/deliveries", query, answer)
	})
	view.FillInCallees(ended.Groups, deliveries)
	return ended, omitted, failures
}
