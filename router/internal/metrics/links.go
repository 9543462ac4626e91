package metrics

import "github.com/prometheus/client_golang/prometheus"

var (
	descLinkBreaks    = describe("link_breaks_total", "Breaks of the link to a router that kept running.", "peer")
	descLinkLastBreak = describe("link_last_break_info", "Always 1. The reason is Silence, DeadConnection, Stalled, Reset or Other.", "peer", "reason")
	descWholeLists    = describe("whole_lists_total", "Whole lists of registrations that this router has exchanged with other routers. The direction is "+
		"sent or received. via is push_pull (gossip), or link if the link is relayed or push/pull has failed.", "direction", "via")
)

var descLinks = []*prometheus.Desc{descLinkBreaks, descLinkLastBreak, descWholeLists}

func (col *Collector) collectLinks(out *sink) {
	sent, received := col.Realms.Node.WholeLists()
	out.counter(descWholeLists, sent.PushPull, "sent", "push_pull")
	out.counter(descWholeLists, sent.Link, "sent", "link")
	out.counter(descWholeLists, received.PushPull, "received", "push_pull")
	out.counter(descWholeLists, received.Link, "received", "link")
	for _, peer := range col.Realms.Node.LinkHealth() {
		out.counter(descLinkBreaks, peer.Total, peer.Replica)
		if peer.Total > 0 {
			out.gauge(descLinkLastBreak, 1, peer.Replica, string(peer.Latest.Reason))
		}
	}
}
