package contest

import (
	"cmp"
	"fmt"
	"html"
	"io"
	"os"
	"strings"

	"github.com/wamp-operator/wamp-operator/test/bench/internal/load"
)

// inSummary reports whether the summary needs the figures of an entry.
func inSummary(w Work, e Entry) bool {
	ours := w.entries()[0]
	counterpart, _ := w.counterpart(ours)
	return e == ours || e == counterpart || e == comparableEntry(ours, Nexus) || e == comparableEntry(ours, Baseline) || e == comparableEntry(ours, Unencrypted)
}

// bar is a row of the chart.
type bar struct {
	label string
	share float64 // CPU time as a fraction of nats-server's
	value string  // share, formatted as in the table
}

// summarize prints the tables of docs/performance.md, and draws its chart.
func (cfg Config) summarize(results Results) error {
	var bars []bar
	for _, w := range Works {
		e := w.entries()[0]
		reports := results.Works[w.Work]
		counterpart, _ := w.counterpart(e)
		share, compared := ratio(reports[e], reports[counterpart], cost)
		if !w.summary || len(reports[e]) == 0 || !compared {
			continue
		}
		if bars == nil {
			fmt.Fprint(cfg.Out, "\n| work | payload | transport | calls or events a second | CPU time for each | CPU relative to nats-server | CPU relative to nexus |\n|---|---|---|---|---|---|---|\n")
		}
		value := fmt.Sprintf("%.2f", share)
		if counterpart.Server == Queue {
			value += " (JetStream)"
		}
		name := cfg.rowName(w.Work, e)
		fmt.Fprintf(cfg.Out, "| %s | %v | %s | %.0f k | %.3g µs | %s | %s |\n", name, w.Payload, e.Protocol,
			median(of(reports[e], rate))/1000, median(of(reports[e], cost)), value, times(reports[e], reports[comparableEntry(e, Nexus)]))
		bars = append(bars, bar{fmt.Sprintf("%s; %v; %s", name, w.Payload, e.Protocol), share, value})
	}
	printLatencies(cfg.Out, results.Works[one])
	if cfg.Chart == "" || bars == nil {
		return nil
	}
	return os.WriteFile(cfg.Chart, []byte(chart(bars)), 0o644)
}

// rowName returns the name of a workload in the summary.
func (cfg Config) rowName(w Work, e Entry) string {
	name := fmt.Sprintf("calls, %s, %dx%d", cmp.Or(w.Policy, cfg.Policy), w.Callers, w.InFlight)
	if w.Events {
		name = fmt.Sprintf("events, 1 to %d, bursts of %d", w.Callees, w.InFlight)
	}
	if w.Service {
		name += ", WampService"
	}
	if w.Setting != "" {
		name += fmt.Sprintf(", %s, %d callees", w.Setting, w.Callees)
	}
	if e.Replicas > 1 {
		name += fmt.Sprintf(", %d routers", e.Replicas)
	}
	return name
}

// printLatencies prints the time from a call to its result at each server, from the reports of one call at a time.
func printLatencies(out io.Writer, reports map[Entry][]*load.Report) {
	if len(reports[raw]) == 0 {
		return
	}
	fmt.Fprint(out, "\n| latency of one call at a time | p50 | p99 |\n|---|---|---|\n")
	for _, e := range []Entry{raw, comparableEntry(raw, Baseline), nats, nexus} {
		if r := reports[e]; len(r) > 0 {
			fmt.Fprintf(out, "| %s | %s | %s |\n", e.Server, span(median(of(r, p50))), span(median(of(r, p99))))
		}
	}
}

// chart returns an SVG bar chart. A bar that exceeds the scale ends in an arrowhead.
func chart(bars []bar) string {
	const left, top, row, unit, scale = 470, 56, 24, 160, 2.0
	bottom := top + row*len(bars)
	var svg strings.Builder
	fmt.Fprintf(&svg, `<svg xmlns="http://www.w3.org/2000/svg" width="900" height="%d" font-family="sans-serif" font-size="12">
<rect width="100%%" height="100%%" fill="white"/>
<text x="12" y="24" font-size="15">CPU time of wamp-router for a call or delivery, relative to nats-server (less is better)</text>
<text x="%[2]d" y="%[3]d" dy="-4" text-anchor="middle">nats-server</text>
<path d="M%[2]d %[3]dV%[4]d" stroke="#bbb"/>
`, bottom+12, left+unit, top-4, bottom)
	for i, b := range bars {
		y, width, color, tip := top+row*i, int(unit*min(b.share, scale)), "#2a7ab0", 0
		if b.share > 1 {
			color = "#d9822b"
		}
		if b.share > scale {
			tip = 10
		}
		fmt.Fprintf(&svg, `<text x="%d" y="%d" text-anchor="end">%s</text>`, left-8, y+12, html.EscapeString(b.label))
		fmt.Fprintf(&svg, `<path d="M%d %dh%dl%d 8l%d 8H%[1]dz" fill="%[6]s"/>`, left, y, width, tip, -tip, color)
		fmt.Fprintf(&svg, `<text x="%d" y="%d">%s</text>`+"\n", left+width+tip+6, y+12, b.value)
	}
	return svg.String() + "</svg>\n"
}
