package view

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/phrase"
	"github.com/wamp-operator/wamp-operator/internal/view/linkhealth"
)

// The reasons of the notices about a connection between two routers that breaks or is slow.
const (
	LinkBreaks Reason = "LinkBreaks"
	LinkSlow   Reason = "LinkSlow"
)

// sameBreakWindow is the largest difference between the times at which the two routers of a link record the same break.
const sameBreakWindow = 6 * time.Second

// UnhealthyLink describes a link between two routers that has recently broken, or is slow.
type UnhealthyLink struct {
	// Routers holds the names of the link's two routers, sorted.
	Routers [2]string                `json:"routers"`
	Breaks  linkhealth.FailureSeries `json:"breaks,omitzero"`
	// Losses[i] records how often Routers[i] was lost and restarted, as seen by the other router.
	Losses [2]linkhealth.FailureSeries `json:"losses,omitzero"`
	// SlowSince is when pings between the two routers became slow, or zero if they are not slow.
	SlowSince time.Time `json:"slowSince,omitzero"`
}

// LinkEnds returns two router names in sorted order, for UnhealthyLink.Routers.
func LinkEnds(a, b string) [2]string { return [2]string{min(a, b), max(a, b)} }

// MergeLinks combines the routers' reports of broken or slow links into one entry for each pair of routers. The links that
// broke most often come first.
func MergeLinks(parts []UnhealthyLink) []UnhealthyLink {
	var all []UnhealthyLink
	position := map[[2]string]int{}
	for _, part := range parts {
		at, seen := position[part.Routers]
		if !seen {
			position[part.Routers] = len(all)
			all = append(all, part)
			continue
		}
		all[at].Breaks = mergeBreaks(all[at].Breaks, part.Breaks)
		for end, losses := range part.Losses {
			all[at].Losses[end] = mergeBreaks(all[at].Losses[end], losses)
		}
		all[at].SlowSince = cmp.Or(all[at].SlowSince, part.SlowSince)
	}
	slices.SortFunc(all, func(a, b UnhealthyLink) int {
		return cmp.Or(cmp.Compare(b.Breaks.Count, a.Breaks.Count), slices.Compare(a.Routers[:], b.Routers[:]))
	})
	return all
}

// mergeBreaks combines two routers' records of the same link failures. It prefers a specific reason to Reset: when one
// router closes a link, the other only sees a reset.
func mergeBreaks(earlier, later linkhealth.FailureSeries) linkhealth.FailureSeries {
	if earlier.Last.After(later.Last) {
		earlier, later = later, earlier
	}
	if earlier.Count > later.Count {
		later.Count = earlier.Count
		later.First = earlier.First
	}
	if later.Reason == linkhealth.Reset && later.Last.Sub(earlier.Last) <= sameBreakWindow {
		later.Reason = earlier.Reason
	}
	return later
}

// LinkNotices returns notices about restarting routers, broken links and slow links. links must come from MergeLinks.
func LinkNotices(links []UnhealthyLink, now time.Time) []Problem {
	var broken, slow []Problem
	for _, l := range links {
		name := fmt.Sprintf("The link between %s and %s", l.Routers[0], l.Routers[1])
		if l.Breaks.Count > 0 && now.Sub(l.Breaks.Last) <= linkhealth.MaxFailureGap {
			cause, advice := explainBreak(l.Breaks.Reason)
			broken = append(broken, Problem{
				Reason:  LinkBreaks,
				Summary: name + " broke " + phrase.Count(l.Breaks.Count, "time"),
				Text:    "The last time, " + cause + ". Each break cancels the open calls between the two routers. " + advice,
				Since:   l.Breaks.First,
				Last:    l.Breaks.Last,
			})
		}
		if !l.SlowSince.IsZero() {
			slow = append(slow, Problem{
				Reason:  LinkSlow,
				Summary: name + " is slow",
				Text: fmt.Sprintf("Round trips keep taking more than %v, which delays calls and events. "+
					"Check the delay and the bandwidth of the network, and the CPU of both routers.", linkhealth.SlowRoundTrip),
				Since: l.SlowSince,
			})
		}
	}
	return slices.Concat(firstLinkNotices(restartNotices(links, now)), firstLinkNotices(broken), firstLinkNotices(slow))
}

// firstLinkNotices keeps the first six notices about links between routers, and mentions the number omitted. One faulty node
// would otherwise cause a notice for each of its links.
func firstLinkNotices(all []Problem) []Problem {
	const most = 6
	if len(all) <= most {
		return all
	}
	all[most-1].Text += " Not shown: " + phrase.Count(len(all)-most, "similar notice") + "."
	return all[:most]
}

// DescribeBreaks returns a phrase for an incident's summary that says how often the link between two routers broke, and why.
func DescribeBreaks(routers [2]string, breaks uint64, last linkhealth.Reason) string {
	cause, _ := explainBreak(last)
	return fmt.Sprintf("the link between %s and %s broke %s (last: %s)", routers[0], routers[1], phrase.Count(breaks, "time"), cause)
}

func explainBreak(reason linkhealth.Reason) (cause, advice string) {
	switch reason {
	case linkhealth.Silence:
		return "no data arrived within linkTimeout", "Look for network outages and paused routers, or raise linkTimeout."
	case linkhealth.DeadConnection:
		return "one of its two connections delivered no data", "Check the MTU and the stateful firewalls between them."
	case linkhealth.Stalled:
		return "a write did not finish", "Check the bandwidth between them, and their CPU."
	case linkhealth.Reset:
		return "a connection was reset or closed", "Check the firewalls and proxies between them."
	}
	return "an error occurred", `Both log it as "link to router broke".`
}
