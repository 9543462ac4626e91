package contest

import (
	"cmp"
	"fmt"
	"html"
	"os"
	"strings"
)

// inSummary reports whether the summary needs the figures of an entry.
func inSummary(w Work, e Entry) bool {
	ours := w.entries()[0]
	return e == ours || e == rival(ours, NATS) || e == rival(ours, Nexus) || e == rival(ours, Baseline)
}

// bar is a row of the chart.
type bar struct {
	label string
	share float64 // of nats-server's CPU time
}

// summarize prints the table of docs/performance.md, and draws its chart.
func (cfg Config) summarize(results Results) error {
	var bars []bar
	for _, w := range Works {
		e, reports := w.entries()[0], results.Works[w.Work]
		share, ok := ratio(reports[e], reports[rival(e, NATS)], cost)
		if !ok || !w.summary {
			continue
		}
		if bars == nil {
			fmt.Fprint(cfg.Out, "\n| work | payload | transport | calls or events a second | CPU time for each | CPU relative to nats-server | CPU relative to nexus |\n|---|---|---|---|---|---|---|\n")
		}
		name := fmt.Sprintf("calls, %s, %dx%d", cmp.Or(w.Policy, cfg.Policy), w.Callers, w.InFlight)
		if w.Events {
			name = fmt.Sprintf("events, 1 to %d, bursts of %d", w.Callees, w.InFlight)
		}
		if w.Setting != "" {
			name += fmt.Sprintf(", %s, %d callees", w.Setting, w.Callees)
		}
		if e.Replicas > 1 {
			name += fmt.Sprintf(", %d routers", e.Replicas)
		}
		fmt.Fprintf(cfg.Out, "| %s | %v | %s | %.0f k | %.3g µs | %.2f | %s |\n", name, w.Payload, e.Protocol,
			median(of(reports[e], rate))/1000, median(of(reports[e], cost)), share, times(reports[e], reports[rival(e, Nexus)]))
		bars = append(bars, bar{fmt.Sprintf("%s; %v; %s", name, w.Payload, e.Protocol), share})
	}
	if cfg.Chart == "" || bars == nil {
		return nil
	}
	return os.WriteFile(cfg.Chart, []byte(chart(bars)), 0o644)
}

// chart returns the bars in SVG. Those beyond the scale end in an arrowhead.
func chart(bars []bar) string {
	const left, top, row, unit, scale = 470, 56, 24, 160, 2.0
	bottom := top + row*len(bars)
	var svg strings.Builder
	fmt.Fprintf(&svg, `<svg xmlns="http://www.w3.org/2000/svg" width="860" height="%d" font-family="sans-serif" font-size="12">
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
		fmt.Fprintf(&svg, `<text x="%d" y="%d">%.2f</text>`+"\n", left+width+tip+6, y+12, b.share)
	}
	return svg.String() + "</svg>\n"
}
