package routers

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/internal/view"
)

// OpenCall is a call that is running at a callee or waiting for one.
type OpenCall struct {
	Realm string `json:"realm"`
	// Procedure is the procedure's URI. It is empty for a waiting call of an undeclared procedure.
	Procedure  string  `json:"procedure"`
	Running    bool    `json:"running"`
	AgeSeconds float64 `json:"ageSeconds"`
	Caller     string  `json:"caller"`
	Session    uint64  `json:"session"`
	// Router is the caller's router. Instance and CalleeRouter identify the callee, and are empty until a callee is chosen.
	Router       string `json:"router"`
	Instance     string `json:"instance,omitempty"`
	CalleeRouter string `json:"calleeRouter,omitempty"`

	reported view.OpenCall
}

// OpenCalls returns at most limit open calls whose URI contains text, the oldest first. It also returns the number of calls
// cut off, and the error of each router that did not respond. An empty realm selects all realms.
func (all Readers) OpenCalls(ctx context.Context, realm, text string, limit int) (calls []OpenCall, omitted int, failures map[string]string) {
	list := func() (map[string]*view.OpenCalls, map[string]string) {
		return queryAll(all, func(r *Reader) (*view.OpenCalls, error) {
			answer := &view.OpenCalls{}
			return answer, r.get(ctx, "/v1/calls", url.Values{"realm": {realm}, "procedure": {text}}, answer)
		})
	}
	answers, failures := list()
	for router, answer := range answers {
		omitted += answer.Omitted
		for _, c := range answer.Calls {
			calls = append(calls, OpenCall{Realm: c.Realm, Procedure: c.DeclaredURI, AgeSeconds: c.AgeSeconds, Caller: c.Caller, Session: c.Session, Router: router, reported: c})
		}
	}
	slices.SortFunc(calls, func(a, b OpenCall) int { return cmp.Compare(b.AgeSeconds, a.AgeSeconds) })
	omitted += max(0, len(calls)-view.MaxOpenCalls)
	calls = calls[:min(len(calls), view.MaxOpenCalls)]
	all.findCallees(ctx, calls)

	// A call that was found at no callee is either waiting or has ended meanwhile. List the calls again to drop the ended
	// ones.
	answers, _ = list()
	open := map[string]bool{}
	for _, answer := range answers {
		for _, c := range answer.Calls {
			open[c.LocalID] = true
		}
	}
	calls = slices.DeleteFunc(calls, func(c OpenCall) bool {
		ended := c.CalleeRouter == "" && !open[c.reported.LocalID]
		return ended || c.CalleeRouter != "" && !strings.Contains(c.Procedure, text)
	})
	omitted += max(0, len(calls)-limit)
	return calls[:min(len(calls), limit)], omitted, failures
}

// findCallees asks all routers which of the calls have been delivered to their callees, and fills in the callee's details in
// calls.
func (all Readers) findCallees(ctx context.Context, calls []OpenCall) {
	query := url.Values{}
	for i := range calls {
		query["call"] = append(query["call"], calls[i].reported.LocalID, calls[i].reported.RemoteID)
	}
	answers, _ := queryAll(all, func(r *Reader) (*view.Deliveries, error) {
		answer := &view.Deliveries{}
		return answer, r.get(ctx, "/v1/deliveries", query, answer)
	})
	for router, deliveries := range answers {
		for i := range calls {
			call := &calls[i]
			delivery := cmp.Or((*deliveries)[call.reported.LocalID], (*deliveries)[call.reported.RemoteID])
			if delivery != (view.Delivery{}) {
				call.Procedure = delivery.Procedure
				call.Running = delivery.Running
				call.Instance = delivery.Instance
				call.CalleeRouter = router
			}
		}
	}
}
