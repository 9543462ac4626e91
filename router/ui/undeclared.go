package ui

import (
	"context"
	"maps"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// The state streams leave out undeclared procedures, of which there may be hundreds of thousands. The speaker is asked
// for those that a screen shows: one page of a list, or the procedures with one URI.

const (
	// windowPause is the shortest pause between two readings, and windowIdleFactor its ratio to the time that a reading
	// took. For a page of the list, the router reads the names of all procedures.
	windowPause      = 50 * time.Millisecond
	windowIdleFactor = 10
	maxWindowPause   = 2 * time.Second
)

// window is the undeclared procedures that a screen shows.
type window struct {
	Realm string `json:"realm"`
	Text  string `json:"text"`
	Limit int    `json:"limit"`
	URI   string `json:"uri"`
}

func (w window) selection() view.Selection {
	return view.Selection{Realm: w.Realm, Text: w.Text, Limit: min(max(0, w.Limit), view.MaxPage), URI: w.URI, After: view.Beginning}
}

// windowContent is the answer of a router for a window.
type windowContent struct {
	procedures []v1alpha1.RouterProcedureState
	// matching is the number of procedures that the window would have without a limit.
	matching int
	// listHash is that of the router when it answered.
	listHash string
}

// followWindows keeps the undeclared procedures on the screens current.
func (h *hub) followWindows(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-h.rewindow:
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
	speaker, contents := h.wantedWindows()
	if speaker == nil {
		return
	}
	for w, known := range contents {
		if known != nil {
			continue
		}
		got, err := ask[view.State](ctx, speaker, "/v1/state?"+w.selection().Query().Encode())
		if err != nil || got.Totals == nil || got.Router == nil {
			return
		}
		contents[w] = &windowContent{procedures: got.Procedures, matching: got.Totals.Matching, listHash: got.Router.ListHash}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if ctx.Err() == nil && h.speaker == speaker {
		h.showWindows(contents)
	}
}

// wantedWindows returns the speaker, or nil if there is none or its stream has all procedures. It also returns the
// windows on the screens, with their content if that is current.
func (h *hub) wantedWindows() (*peer, map[window]*windowContent) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.speaker == nil || h.speaker.totals == nil {
		return nil, nil
	}
	contents := map[window]*windowContent{}
	for _, page := range h.pages {
		if page.Window == (window{}) {
			continue
		}
		known := h.windows[page.Window]
		// A switchover leaves the hash as it is. One URI is cheap to read.
		outdated := known != nil && !page.Hidden && (page.Window.URI != "" || known.listHash != h.speaker.report.Router.ListHash)
		if _, wanted := contents[page.Window]; !wanted || outdated {
			contents[page.Window] = known
		}
		if outdated {
			contents[page.Window] = nil
		}
	}
	return h.speaker, contents
}

// showWindows shows the procedures of the windows in place of the previous ones.
func (h *hub) showWindows(contents map[window]*windowContent) {
	next := map[Key]v1alpha1.RouterProcedureState{}
	watched := map[string]bool{} // URIs whose callees really come and go, and do not just enter or leave a window
	for w, content := range contents {
		watched[w.URI] = w.URI != "" && h.windows[w] != nil
		for i := range content.procedures {
			next[keyOf(view.KeyOf(&content.procedures[i]))] = content.procedures[i]
		}
	}
	for key := range h.windowed {
		_, still := next[key]
		if !still && !h.speaker.streams(key) {
			h.show(key, v1alpha1.RouterProcedureState{}, watched[key.URI])
		}
	}
	for key, state := range next {
		_, shown := h.windowed[key]
		if !h.speaker.streams(key) {
			h.show(key, state, shown || watched[key.URI])
		}
	}
	if !maps.Equal(contents, h.windows) {
		h.each(func(p *page) { p.window = true })
	}
	h.windowed = next
	h.windows = contents
}

// windowView tells a page that it has the procedures of its window.
type windowView struct {
	window
	Matching int `json:"matching"`
}

// windowOf returns nil until the window of a page has been read.
func (h *hub) windowOf(p *page) *windowView {
	content := h.windows[p.Window]
	if content == nil {
		return nil
	}
	return &windowView{window: p.Window, Matching: content.matching}
}
