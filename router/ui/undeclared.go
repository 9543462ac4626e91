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
	// The pause between two fetches of undeclared procedures is windowIdleFactor times the duration of the last fetch, but
	// at least windowPause and at most maxWindowPause. That limits the load on the router, which scans the names of all
	// procedures for each page of the list.
	windowPause      = 50 * time.Millisecond
	windowIdleFactor = 10
	maxWindowPause   = 2 * time.Second
)

// window is a query that selects the undeclared procedures that a browser page shows.
type window struct {
	Realm string `json:"realm"`
	Text  string `json:"text"`
	Limit int    `json:"limit"`
	URI   string `json:"uri"`
}

func (w window) selection() view.Selection {
	return view.Selection{Realm: w.Realm, Text: w.Text, Limit: min(max(0, w.Limit), view.MaxPage), URI: w.URI, After: view.Beginning}
}

// windowContent is a router's answer to a query for undeclared procedures.
type windowContent struct {
	procedures []v1alpha1.RouterProcedureState
	// matching is the number of procedures that match the query, regardless of its Limit.
	matching int
	// listHash is the hash of the router's registration list at the time of the answer. A different hash means that the
	// answer is stale.
	listHash string
}

// followWindows repeatedly fetches the undeclared procedures that open pages show, until ctx is done.
func (h *hub) followWindows(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-h.windowsWake:
		case <-time.After(maxWindowPause):
		}
		began := time.Now()
		h.readWindows(ctx)
		select {
		case <-ctx.Done():
			return
		case <-time.After(min(max(windowPause, windowIdleFactor*time.Since(began)), maxWindowPause)):
		}
	}
}

func (h *hub) readWindows(ctx context.Context) {
	primary, contents := h.wantedWindows()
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
		contents[w] = &windowContent{procedures: got.Procedures, matching: got.Totals.Matching, listHash: got.Router.ListHash}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if ctx.Err() == nil && h.primary == primary {
		h.showWindows(contents)
	}
}

// activeQueries returns the queries with which the open browser pages list procedures that have no WampProcedure or
// WampService, and the router to send them to. The map holds each query's cached answer, or nil if it must be fetched. Both
// results are nil if no router is selected as the pages' data source, or if that router already streams all procedures.
func (h *hub) wantedWindows() (*peer, map[window]*windowContent) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.primary == nil || h.primary.totals == nil {
		return nil, nil
	}
	contents := map[window]*windowContent{}
	for _, page := range h.pages {
		if page.Window == (window{}) {
			continue
		}
		known := h.windows[page.Window]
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

// showWindows replaces the hub's undeclared procedures with the procedures in contents, and notifies the pages.
func (h *hub) showWindows(contents map[window]*windowContent) {
	next := map[Key]v1alpha1.RouterProcedureState{}
	// watched holds the URIs that the previous fetch has also queried individually. If such a procedure appears or
	// disappears, its callees have really changed; it has not just entered or left the visible part of a list.
	watched := map[string]bool{}
	for w, content := range contents {
		watched[w.URI] = w.URI != "" && h.windows[w] != nil
		for i := range content.procedures {
			next[keyOf(view.KeyOf(&content.procedures[i]))] = content.procedures[i]
		}
	}
	for key := range h.windowed {
		_, still := next[key]
		if !still && !h.primary.streams(key) {
			h.updateProcedure(key, v1alpha1.RouterProcedureState{}, watched[key.URI])
		}
	}
	for key, state := range next {
		_, shown := h.windowed[key]
		if !h.primary.streams(key) {
			h.updateProcedure(key, state, shown || watched[key.URI])
		}
	}
	if !maps.Equal(contents, h.windows) {
		h.notifyPages(func(p *page) { p.window = true })
	}
	h.windowed = next
	h.windows = contents
}

// windowView confirms to a browser that the undeclared procedures for its query have been sent.
type windowView struct {
	window
	Matching int `json:"matching"`
}

// windowOf returns p's query for undeclared procedures with the number of matches, or nil if no router has answered the
// query yet.
func (h *hub) windowOf(p *page) *windowView {
	content := h.windows[p.Window]
	if content == nil {
		return nil
	}
	return &windowView{window: p.Window, Matching: content.matching}
}
