package metrics

import "github.com/prometheus/client_golang/prometheus"

var (
	descLinkBreaks    = describe("link_breaks_total", "Breaks of the link to a router that kept running.", "peer")
	descLinkLastBreak = describe("link_last_break_info", "Always 1. The reason is Silence, DeadConnection, Stalled, Reset or Other.", "peer", "reason")
)

var descLinks = []*prometheus.Desc{descLinkBreaks, descLinkLastBreak}

func (col *Collector) collectLinks(out *sink) {
	for _, peer := range col.Realms.Node.LinkHealth() {
		out.counter(descLinkBreaks, peer.Total, peer.Replica)
		if peer.Total > 0 {
			out.gauge(descLinkLastBreak, 1, peer.Replica, string(peer.Latest.Reason))
		}
	}
}
