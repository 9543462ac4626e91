package founding

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
)

// Peers describes the expected replicas of a cluster, in addition to the names in Network.Join.
type Peers struct {
	// Replicas is the number of replicas that the cluster should have.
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
	// MinContacts is how many connections to Peers.Join must have succeeded before a group founds a cluster.
	// If a missing replica were serving, one of these connections would have reached it. The probability of missing it is
	// 3e-11 for two of three replicas, and 3e-7 for many replicas of which one is missing.
	MinContacts = 30
	// JoinWait is how long a starting replica tries frequently to join others.
	JoinWait = 10 * time.Second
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
	// Tried is true once every address that the names in Network.Join resolve to has been tried.
	Tried bool
	// Foreign is true if a replica without a common protocol version was found.
	Foreign bool
	Err     error
	// AddressConflict names a live replica of another name that announces this one's address. It is empty if there is none.
	AddressConflict string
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
// could still be serving. An incomplete group rules that out by connecting to Peers.Join many times. So does a complete
// group, because Peers.Replicas may be outdated. If Peers.Join leads nowhere, as it may for a lone replica, that group waits
// until the address would have led to any older replica.
func (c *Candidate) MayServe() (ok bool, why string) {
	switch {
	case c.Findings.AddressConflict != "":
		return false, c.Findings.AddressConflict
	case c.Serving:
		return true, ""
	case c.Findings.Foreign:
		return false, c.Findings.withErrors("some routers are not reachable")
	case c.Findings.Peers.Founder == c.Member && c.Member != "":
		return true, ""
	}
	present, expected, first := c.count()
	hasJoinAddress := len(c.Findings.Peers.Join) > 0
	switch {
	case !c.Findings.JoinTried, !hasJoinAddress && !c.Findings.Tried:
		return false, "looking for the other routers"
	case present >= expected && hasJoinAddress && c.Findings.Contacts < MinContacts && c.Running < foundingWait:
		return false, c.Findings.withErrors(fmt.Sprintf(
			"all %d expected routers have started: looking for others at %s", present, strings.Join(c.Findings.Peers.Join, ", ")))
	case present >= expected:
		return true, ""
	case 2*present < expected || 2*present == expected && !first:
		return false, c.Findings.withErrors(fmt.Sprintf(
			"no serving router was found, and %d of %d have started%s: more than half are needed", present, expected, c.missingReplicaRemark(expected)))
	case c.Unchanged < foundingWait:
		return false, c.Findings.withErrors(fmt.Sprintf(
			"no serving router was found, and %d of %d have started: waiting %v for the others%s", present, expected, foundingWait, c.missingReplicaRemark(expected)))
	case hasJoinAddress && c.Contacts < MinContacts:
		return false, c.Findings.withErrors(fmt.Sprintf(
			"%d of %d routers have started%s, and whether another one serves is not known: %s leads to too few routers",
			present, expected, c.missingReplicaRemark(expected), strings.Join(c.Findings.Peers.Join, ", ")))
	}
	return true, ""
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
