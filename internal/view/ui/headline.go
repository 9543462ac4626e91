package ui

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/wamp-operator/wamp-operator/internal/phrase"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// headline is the sentence at the top of the page.
type headline struct {
	// Kind is "error", "warning", "idle" or "fine".
	Kind  string `json:"kind"`
	Title string `json:"title"`
	Text  string `json:"text,omitempty"`
	// Last is the time of the latest failure, if Title is in the past tense. The browser formats it in its time zone.
	Last time.Time `json:"last,omitzero"`
}

func newHeadline(kind, title string, sentences ...string) headline {
	sentences = slices.DeleteFunc(sentences, func(s string) bool { return s == "" })
	return headline{Kind: kind, Title: title, Text: strings.Join(sentences, " ")}
}

// serviceRow is the state of a row in the table of services: a WampService, or a declared procedure outside of services.
type serviceRow struct {
	name string
	problemSummary
	awaitsLease, lacksCallee bool
}

// serviceRows returns the services, and then the procedures, each sorted by name.
func (h *hub) serviceRows() []serviceRow {
	var rows, procedures []serviceRow
	for _, s := range h.services("") {
		rows = append(rows, serviceRow{name: s.Service, problemSummary: s.worst, awaitsLease: s.AwaitsLease, lacksCallee: s.State == stateNoCallee})
	}
	for key := range h.declared {
		if h.serviceOf(key) != "" {
			continue
		}
		p := h.procedure(key)
		procedures = append(procedures, serviceRow{
			name: cmp.Or(key.URI, "(all URIs)"), problemSummary: p.worst, awaitsLease: p.AwaitsLease, lacksCallee: len(p.Callees) == 0 && !p.ScaledToZero,
		})
	}
	slices.SortFunc(procedures, func(a, b serviceRow) int { return cmp.Compare(a.name, b.name) })
	return append(rows, procedures...)
}

// headlineOf returns the headline for a view of the cluster. Only its last cases call anything served, and they are reached only
// with the verdict view.Served.
func (h *hub) headlineOf(cluster *clusterView) headline {
	ready := 0
	for i := range cluster.Routers {
		if cluster.Routers[i].State == "ready" {
			ready++
		}
	}
	routers := fmt.Sprintf("%d of %s %s ready.", ready, phrase.Count(cluster.Replicas, "router"), agreeing(ready, "is", "are"))
	attention := ""
	if n := len(cluster.Problems); n > 0 {
		attention = fmt.Sprintf("%s %s attention.", phrase.Count(n, "problem"), agreeing(n, "needs", "need"))
	}
	rows := h.serviceRows()
	where := func(keep func(serviceRow) bool) []serviceRow {
		return slices.DeleteFunc(slices.Clone(rows), func(row serviceRow) bool { return !keep(row) })
	}
	broken := where(func(row serviceRow) bool { return row.severity == failing })
	waiting := where(func(row serviceRow) bool { return row.awaitsLease })
	justFailed := where(func(row serviceRow) bool { return row.problemSummary == latestFailed })
	failedEarlier := where(func(row serviceRow) bool { return !row.last.IsZero() })
	verdict := h.assessment.Verdict
	switch {
	case verdict.Serving == view.NotServed:
		return newHeadline("error", verdict.Headline, verdict.Text)
	case len(broken) > 0 && ready > 0:
		return newHeadline("error", namesOf(broken)+" "+agreeing(len(broken), "is", "are")+" failing.", attention, routers)
	case h.assessment.reading:
		return newHeadline("idle", "Reading the routers…")
	case verdict.Serving == view.NotKnown:
		return newHeadline("warning", verdict.Headline, verdict.Text, attention)
	case slices.ContainsFunc(cluster.Problems, func(p problemView) bool { return p.Severity == failing }):
		return newHeadline("error", attention, routers)
	case len(waiting) > 0:
		return newHeadline("warning", "Calls of "+namesOf(waiting)+" wait for the lease of the previous instance.", attention, routers)
	case !cluster.Loaded || h.config.index == nil:
		return newHeadline("idle", "Reading the routers…", attention, routers)
	case len(justFailed) > 0:
		return newHeadline("warning", "The latest calls of "+namesOf(justFailed)+" failed.", attention, routers)
	case len(failedEarlier) > 0:
		line := newHeadline("warning", "Calls of "+namesOf(failedEarlier)+" failed", attention, routers)
		line.Last = slices.MaxFunc(failedEarlier, func(a, b serviceRow) int { return a.last.Compare(b.last) }).last
		return line
	}
	served := allServed(rows)
	if attention != "" || ready < cluster.Replicas || slices.ContainsFunc(rows, func(row serviceRow) bool { return row.severity != "" }) {
		sentences := slices.DeleteFunc([]string{served, attention, routers}, func(s string) bool { return s == "" })
		return newHeadline("warning", sentences[0], sentences[1:]...)
	}
	notices := ""
	if n := len(cluster.Notices); n > 0 {
		notices = "See " + phrase.Count(n, "notice") + " below."
	}
	return newHeadline("fine", "Nothing needs attention.", served, phrase.Count(ready, "router")+" "+agreeing(ready, "serves.", "act as one."), notices)
}

// agreeing returns the form of a verb that agrees with the number n.
func agreeing(n int, singular, plural string) string {
	if n == 1 {
		return singular
	}
	return plural
}

// allServed returns the sentence which states that every row is served. It returns "" if there is none, or one lacks a callee.
func allServed(rows []serviceRow) string {
	switch {
	case len(rows) == 0 || slices.ContainsFunc(rows, func(row serviceRow) bool { return row.lacksCallee }):
		return ""
	case len(rows) == 1:
		return rows[0].name + " is served."
	case len(rows) == 2:
		return "Both services are served."
	}
	return "All " + humanize.Comma(int64(len(rows))) + " services are served."
}

// namesOf returns the names of rows as "a", "a and b", or "a, b and 3 more".
func namesOf(rows []serviceRow) string {
	var names []string
	for _, row := range rows {
		names = append(names, row.name)
	}
	if len(names) == 2 {
		return names[0] + " and " + names[1]
	}
	return phrase.AtMost(names, 2)
}
