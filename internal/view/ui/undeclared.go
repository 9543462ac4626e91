package ui

import (
	"context"
	"maps"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// The state streams leave out undeclared procedures, of which there may be hundreds of thousands. The hub fetches from its
// primary router only the undeclared procedures that a browser shows: one page of the list, or the procedures with one URI.

const (
	// The pause between two fetches of undeclared procedures is queryPauseFactor times the duration of the last fetch, but
	// at least minQueryPause and at most maxQueryPause. That limits the load on the router, which scans the names of all
	// procedures for each page of the list.
	minQueryPause    = 50 * time.Millisecond
	queryPauseFactor = 10
	maxQueryPause    = 2 * time.Second
)

// procedureQuery is a query that selects the undeclared procedures that a browser page shows.
type procedureQuery struct {
	Realm string `json:"realm"`
	Text  string `json:"text"`
	Limit int    `json:"limit"`
	URI   string `json:"uri"`
}

func (q procedureQuery) selection() view.Selection {
	return view.Selection{Realm: q.Realm, Text: q.Text, Limit: min(max(0, q.Limit), view.MaxPageSize), URI: q.URI, After: view.FirstPageCursor}
}

// queryResult is a router's answer to a query for undeclared procedures.
type queryResult struct {
	procedures []v1alpha1.RouterProcedureState
	// matching is the number of procedures that match the query, regardless of its Limit.
	matching int
	// listHash is the hash of the router's registration list at the time of the answer. A different hash means that the
	// answer is stale.
	listHash string
}

// pollQueries repeatedly fetches the undeclared procedures that open pages show, until ctx is done.
func (h *hub) pollQueries(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-h.queryWake:
		case <-time.After(maxQueryPause):
		}
		began := time.Now()
		h.runQueries(ctx)
		select {
		case <-ctx.Done():
			return
		case <-time.After(min(max(minQueryPause, queryPauseFactor*time.Since(began)), maxQueryPause)):
		}
	}
}

func (h *hub) runQueries(ctx context.Context) {
	primary, contents := h.activeQueries()
	if primary == nil {
		return
	}
	for w, known := range contents {
		if known != nil {
			continue
		}
		got, err := fetch[view.State](ctx, primary, "/v1/state?"+w.selection().Query().Encode())
		if err != nil || got.Totals == nil || got.Router == nil {
			return
		}
		contents[w] = &queryResult{procedures: got.Procedures, matching: got.Totals.Matching, listHash: got.Router.ListHash}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if ctx.Err() == nil && h.primary == primary {
		h.applyQueryResults(contents)
	}
}

// activeQueries returns the queries with which the open browser pages list procedures that have no WampProcedure or
// WampService, and the router to send them to. The map holds each query's cached answer, or nil if it must be fetched. Both
// results are nil if no router is selected as the pages' data source, or if that router already streams all procedures.
func (h *hub) activeQueries() (*peer, map[procedureQuery]*queryResult) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.primary == nil || h.primary.totals == nil {
		return nil, nil
	}
	contents := map[procedureQuery]*queryResult{}
	for _, page := range h.pages {
		if page.Window == (procedureQuery{}) {
			continue
		}
		known := h.queryResults[page.Window]
		// Always repeat a query for a single URI. It is cheap, and the hash of the registration list would not reveal a
		// switchover to another active callee.
		outdated := known != nil && !page.Hidden && (page.Window.URI != "" || known.listHash != h.primary.report.Router.ListHash)
		if _, wanted := contents[page.Window]; !wanted || outdated {
			contents[page.Window] = known
		}
		if outdated {
			contents[page.Window] = nil
		}
	}
	return h.primary, contents
}

// applyQueryResults replaces the hub's undeclared procedures with the procedures in contents, and notifies the pages.
func (h *hub) applyQueryResults(contents map[procedureQuery]*queryResult) {
	next := map[view.ProcedureKey]v1alpha1.RouterProcedureState{}
	// watched holds the procedures that both this fetch and the previous one have queried by URI. If such a procedure
	// appears or disappears, its callees have really changed. Any other may just have entered or left the visible part of a
	// list.
	watched := map[string]bool{}
	for w, content := range contents {
		watched[w.URI] = w.URI != "" && h.queryResults[w] != nil
		for i := range content.procedures {
			next[view.KeyOf(&content.procedures[i])] = content.procedures[i]
		}
	}
	for key := range h.queriedProcedures {
		_, still := next[key]
		if !still && !h.primary.streamIncludes(key) {
			h.updateProcedure(key, v1alpha1.RouterProcedureState{}, watched[key.URI])
		}
	}
	for key, state := range next {
		_, shown := h.queriedProcedures[key]
		if !h.primary.streamIncludes(key) {
			h.updateProcedure(key, state, shown || watched[key.URI])
		}
	}
	if !maps.Equal(contents, h.queryResults) {
		h.notifyPages(func(p *page) { p.queryChanged = true })
	}
	h.queriedProcedures = next
	h.queryResults = contents
}

// queryResultView confirms to a browser that the undeclared procedures for its query have been sent.
type queryResultView struct {
	procedureQuery
	Matching int `json:"matching"`
}

// queryResultOf returns p's query for undeclared procedures with the number of matches, or nil if no router has answered the
// query yet.
func (h *hub) queryResultOf(p *page) *queryResultView {
	content := h.queryResults[p.Window]
	if content == nil {
		return nil
	}
	return &queryResultView{procedureQuery: p.Window, Matching: content.matching}
}
