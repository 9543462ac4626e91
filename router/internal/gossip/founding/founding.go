package founding

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
)

// Peers describes the expected replicas of a cluster, in addition to the names in Network.Join. The zero value means that
// nothing is configured.
type Peers struct {
	// Replicas is the number of replicas that the cluster should have, or 0 if it is not known.
	Replicas int
	// NamePrefix is the common prefix of the replicas' names, which is followed by a number from 0:
	// "demo-" for demo-0, demo-1 and so on. It is empty if the names have no numbers.
	NamePrefix string
	// Join are addresses (host:port) that lead to any of the replicas, a different one each time,
	// such as those of a load balancer or a Kubernetes Service.
	Join []string
	// Founder is the member that must serve without waiting for others, if there is one.
	Founder member.ID
}

const (
	// foundingWait is how long a majority of starting replicas waits for the rest, counted from the last new link. It must be
	// longer than a load balancer needs to detect a replica.
	foundingWait = 10 * time.Second
	// minJoinsBeforeFounding is how many connections to Peers.Join must have succeeded before an incomplete group founds a cluster.
	// If a missing replica were serving, one of these connections would have reached it. The probability of missing it is
	// 3e-11 for two of three replicas, and 3e-7 for many replicas of which one is missing.
	minJoinsBeforeFounding = 30
	// JoinWait is how long a replica tries frequently to join others. If the number of replicas is
	// not known, it serves after this time without those that it cannot reach.
	JoinWait = 10 * time.Second
	// StaticWait is how long a starting replica waits for the others if they are configured by several host names, and it
	// has found no majority: the connected replicas, including itself, number at most half of those names. It exceeds
	// JoinWait, since DNS may return old addresses, or none, for longer than that.
	StaticWait = time.Minute
)

// Candidate describes a replica that does not serve yet, and its view of the other replicas.
type Candidate struct {
	Member  member.ID
	Replica string
	// Serving is true if a linked replica already serves. Starting holds the names of the linked replicas that do not.
	Serving  bool
	Starting []string
	// Running is the time since this replica started. Unchanged is the time since the last replica was added to Starting.
	// Contacts is the number of successful connections to Peers.Join since then.
	Running, Unchanged time.Duration
	Contacts           int
	Findings           Findings
}

// Findings is the state of the search for other replicas.
type Findings struct {
	Peers Peers
	// Names is the number of host names in Network.Join, not counting IP addresses. Tried is true once every address that
	// they resolve to has been tried.
	Names int
	Tried bool
	// Missing is the number of addresses that could not be reached. Foreign is true if a replica without a common protocol
	// version was found.
	Missing int
	Foreign bool
	Err     error
	// JoinTried is true once the first attempts to connect to the addresses in Peers.Join have ended. Contacts is how many
	// attempts have reached a replica so far. JoinErr is the error of the last attempt.
	JoinTried bool
	Contacts  int
	JoinErr   error
}

// MayServe reports whether the replica may begin to serve as soon as it has received the other replicas' registration lists.
// If not, why is the reason.
//
// A starting replica does not know whether a cluster exists. If each served with only the replicas that it found, slow or
// wrong DNS answers would create several clusters. So a replica joins any serving replica. If there is none, replicas found
// a cluster together: all expected replicas, or after a while more than half of them, or half of them including ordinal 0.
// Any two such groups share a replica, so they learn of each other through its links. A cluster that has lost its majority
// could still be serving. An incomplete group rules that out by connecting to Peers.Join many times.
func (c *Candidate) MayServe() (ok bool, why string) {
	switch {
	case c.Serving:
		return true, ""
	case c.Findings.Foreign:
		return false, c.Findings.withErrors("some routers are not reachable")
	case c.Findings.Peers.Founder == c.Member && c.Member != "":
		return true, ""
	case c.Findings.Peers.Replicas == 0:
		return c.mayServeWithUnknownSize()
	}
	present, expected, first := c.count()
	switch {
	case !c.Findings.JoinTried:
		return false, "looking for the other routers"
	case present >= expected:
		return true, ""
	case 2*present < expected || 2*present == expected && !first:
		return false, c.Findings.withErrors(fmt.Sprintf(
			"no serving router was found, and %d of %d have started%s: more than half are needed", present, expected, c.missingReplicaRemark(expected)))
	case c.Unchanged < foundingWait:
		return false, c.Findings.withErrors(fmt.Sprintf(
			"no serving router was found, and %d of %d have started: waiting %v for the others%s", present, expected, foundingWait, c.missingReplicaRemark(expected)))
	case len(c.Findings.Peers.Join) > 0 && c.Contacts < minJoinsBeforeFounding:
		return false, c.Findings.withErrors(fmt.Sprintf(
			"%d of %d routers have started%s, and whether another one serves is not known: %s leads to too few routers",
			present, expected, c.missingReplicaRemark(expected), strings.Join(c.Findings.Peers.Join, ", ")))
	}
	return true, ""
}

// mayServeWithUnknownSize implements MayServe if the expected number of replicas is not known. The replica waits until it
// has reached all addresses of the configured names, or until a timeout.
func (c *Candidate) mayServeWithUnknownSize() (ok bool, why string) {
	wait := JoinWait
	if 2*(1+len(c.Starting)) <= c.Findings.Names && c.Findings.Names > 1 {
		wait = StaticWait
	}
	if c.Findings.Tried && c.Findings.Missing == 0 && c.Findings.Err == nil || c.Running > wait {
		return true, ""
	}
	if !c.Findings.Tried {
		return false, "looking for the other routers"
	}
	return false, c.Findings.withErrors("some routers are not reachable")
}

// count returns how many replicas are starting, including this one, how many are expected, and whether ordinal 0 is among
// those starting. An ordinal of Peers.Replicas or more raises the expected number.
func (c *Candidate) count() (present, expected int, first bool) {
	expected = c.Findings.Peers.Replicas
	names := append([]string{c.Replica}, c.Starting...)
	slices.Sort(names)
	names = slices.Compact(names)
	for _, name := range names {
		if number, ok := c.ordinalOf(name); ok {
			expected = max(expected, number+1)
			first = first || number == 0
		}
	}
	return len(names), expected, first
}

// ordinalOf returns the ordinal in a replica's name, such as 2 for "demo-2", and reports whether the name has one.
func (c *Candidate) ordinalOf(replica string) (int, bool) {
	digits, ok := strings.CutPrefix(replica, c.Findings.Peers.NamePrefix)
	if !ok || c.Findings.Peers.NamePrefix == "" {
		return 0, false
	}
	number, err := strconv.Atoi(digits)
	return number, err == nil && number >= 0
}

// missingReplicaRemark returns a remark such as " (demo-2 is missing)" for the first replica that has not started, or "" if there is no
// NamePrefix.
func (c *Candidate) missingReplicaRemark(expected int) string {
	if c.Findings.Peers.NamePrefix == "" {
		return ""
	}
	for i := range expected {
		if name := c.Findings.Peers.NamePrefix + strconv.Itoa(i); name != c.Replica && !slices.Contains(c.Starting, name) {
			return " (" + name + " is missing)"
		}
	}
	return ""
}

// withErrors appends the errors of the search to a text.
func (f *Findings) withErrors(text string) string {
	for _, err := range []error{f.Err, f.JoinErr} {
		if err != nil {
			text += "; " + OneLine(err)
		}
	}
	return text
}

// OneLine returns the text of an error in one line. memberlist formats even a single error as a
// list.
func OneLine(err error) string {
	return strings.Join(strings.FieldsFunc(err.Error(), func(r rune) bool { return r == '\n' || r == '\t' }), " ")
}
