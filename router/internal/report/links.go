package report

import (
	"fmt"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/internal/view/incidents"
	"github.com/wamp-operator/wamp-operator/internal/view/linkhealth"
)

// linkStableAfter is how long a link between routers must stay up for its next break to get a new entry in the history.
const linkStableAfter = time.Minute

// unhealthyLinks returns this router's links that have recently broken, are slow, or lead to a router that keeps restarting.
func (r *Reporter) unhealthyLinks() []view.UnhealthyLink {
	var found []view.UnhealthyLink
	for _, peer := range r.realms.Node.LinkHealth() {
		link := view.UnhealthyLink{Routers: view.LinkEnds(r.realms.Replica, peer.Replica), SlowSince: peer.SlowSince}
		if time.Since(peer.Latest.Last) <= linkhealth.MaxFailureGap {
			link.Breaks = peer.Latest
		}
		lost := view.RestartsRepeatedly(peer.RouterLosses, time.Now())
		if lost {
			link.Losses[slices.Index(link.Routers[:], peer.Replica)] = peer.RouterLosses
		}
		if lost || link.Breaks.Count > 0 || !link.SlowSince.IsZero() {
			found = append(found, link)
		}
	}
	return found
}

// linkState is the Recorder's last known state of the link to another router.
type linkState struct {
	total uint64
	// entry is the link's latest entry in the history, and breaks is the number of breaks that this entry reports.
	entry  incidents.Change
	breaks uint64
}

// compareLinks adds the breaks of links to other routers since its previous call to the history. Call it after
// compareMembers.
func (r *Recorder) compareLinks() {
	present := map[string]linkState{}
	for _, peer := range r.reporter.realms.Node.LinkHealth() {
		state := r.links[peer.Replica]
		// Skip the breaks of links to a lost router, which its RouterLost entry implies. That entry does not reveal that the
		// network has blocked a single connection, so always record DeadConnection.
		if peer.Total > state.total && (peer.Latest.Reason == linkhealth.DeadConnection || r.isMemberSince(peer.Replica, peer.Latest.Last)) {
			r.recordBreaks(&state, &peer)
		}
		state.total = peer.Total
		present[peer.Replica] = state
	}
	r.links = present
}

// isMemberSince reports whether the router named replica has been in the cluster without interruption since the given time.
func (r *Recorder) isMemberSince(replica string, since time.Time) bool {
	for _, m := range r.members {
		if m.Replica == replica && !m.firstSeen.After(since) {
			return true
		}
	}
	return false
}

// recordBreaks adds the new breaks of the link to peer to the link's entry in the history of incidents, or begins a new
// entry. The entry has the generic kind ProblemFound and names no service or procedure, so that its text is shown as it is.
func (r *Recorder) recordBreaks(state *linkState, peer *linkhealth.Peer) {
	ends := view.LinkEnds(r.reporter.realms.Replica, peer.Replica)
	begins := peer.Latest.Last.Sub(state.entry.Until) > linkStableAfter
	if begins {
		id := fmt.Sprintf("%s %s %s", view.LinkBreaks, ends[0], ends[1])
		state.entry = incidents.Change{At: peer.Latest.Last, Kind: incidents.ProblemFound, ID: id}
		state.breaks = 0
	}
	state.breaks += peer.Total - state.total
	state.entry.Until = peer.Latest.Last
	state.entry.Detail = view.DescribeBreaks(ends, state.breaks, peer.Latest.Reason)
	r.mu.Lock()
	defer r.mu.Unlock()
	if begins {
		r.add(state.entry)
		return
	}
	r.log.UpdateProblem(state.entry)
}
