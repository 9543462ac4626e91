package founding

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/member"
)

// Peers is what the operator of a cluster configures about the replicas, besides the names in
// Network.Join. The zero value means that nothing is configured.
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
	// foundWait is how long a majority of the replicas waits for the rest, after the last one was
	// met. It must be longer than a load balancer needs to detect a replica.
	foundWait = 10 * time.Second
	// foundContacts is how many connections to Peers.Join must have reached a replica in that time.
	// If one of the missing replicas served, they would have reached it. The probability to miss it
	// is 3e-11 for two of three replicas, and 3e-7 for many replicas of which one is missing.
	foundContacts = 30
	// JoinWait is how long a replica tries frequently to join others. If the number of replicas is
	// not known, it serves after this time without those that it cannot reach.
	JoinWait = 10 * time.Second
	// StaticWait replaces JoinWait for a replica that has host names of several others and reaches
	// less than half of them. DNS may return old addresses, or none, for longer than JoinWait.
	StaticWait = time.Minute
)

// Candidate is a replica that does not serve yet, and what it knows about the others.
type Candidate struct {
	Member  member.ID
	Replica string
	// Serving reports that a linked replica serves. Starting are the names of the linked replicas
	// that do not.
	Serving  bool
	Starting []string
	// Running is the time since this replica started. Unchanged is the time since it met the last
	// of Starting. Contacts is how often an address of Peers.Join has led to a replica since then.
	Running, Unchanged time.Duration
	Contacts           int
	Findings           Findings
}

// Findings is the state of the search for other replicas.
type Findings struct {
	Peers Peers
	// Names is the number of host names in Network.Join, not counting addresses. Tried reports that
	// each address that they lead to was tried.
	Names int
	Tried bool
	// Missing is the number of addresses that could not be reached. Foreign reports that a replica
	// without a common protocol version was found.
	Missing int
	Foreign bool
	Err     error
	// JoinTried reports that the first attempts at the addresses in Peers.Join have ended. Contacts
	// is how many attempts have reached a replica so far. JoinErr is the error of the last one.
	JoinTried bool
	Contacts  int
	JoinErr   error
}

// MayServe reports whether the replica may begin to serve as soon as it has every list. If not, why
// describes what it waits for.
//
// Replicas that start do not know whether a dealer exists. If each one served with those that it
// found, slow or wrong answers of DNS would cause several dealers. So a replica joins one that
// serves. If there is none, replicas found a dealer together: all expected ones, or after a while
// more than half of them, or half of them including number 0. Any two such groups share a replica,
// so they learn of each other by its links. A dealer that has lost its majority could still exist.
// An incomplete group rules that out by the addresses in Peers.Join.
func (s *Candidate) MayServe() (ok bool, why string) {
	switch {
	case s.Serving:
		return true, ""
	case s.Findings.Foreign:
		return false, s.Findings.withErrors("some routers are not reachable")
	case s.Findings.Peers.Founder == s.Member && s.Member != "":
		return true, ""
	case s.Findings.Peers.Replicas == 0:
		return s.mayServeUnguided()
	}
	present, expected, first := s.count()
	switch {
	case !s.Findings.JoinTried:
		return false, "looking for the other routers"
	case present >= expected:
		return true, ""
	case 2*present < expected || 2*present == expected && !first:
		return false, s.Findings.withErrors(fmt.Sprintf(
			"no serving router was found, and %d of %d have started%s: more than half are needed", present, expected, s.absent(expected)))
	case s.Unchanged < foundWait:
		return false, s.Findings.withErrors(fmt.Sprintf(
			"no serving router was found, and %d of %d have started: waiting %v for the others%s", present, expected, foundWait, s.absent(expected)))
	case len(s.Findings.Peers.Join) > 0 && s.Contacts < foundContacts:
		return false, s.Findings.withErrors(fmt.Sprintf(
			"%d of %d routers have started%s, and whether another one serves is not known: %s leads to too few routers",
			present, expected, s.absent(expected), strings.Join(s.Findings.Peers.Join, ", ")))
	}
	return true, ""
}

// mayServeUnguided implements MayServe if the expected number of replicas is not known. All
// replicas that the names lead to must be reached, but only for a limited time.
func (s *Candidate) mayServeUnguided() (ok bool, why string) {
	wait := JoinWait
	if 2*(1+len(s.Starting)) <= s.Findings.Names && s.Findings.Names > 1 {
		wait = StaticWait
	}
	if s.Findings.Tried && s.Findings.Missing == 0 && s.Findings.Err == nil || s.Running > wait {
		return true, ""
	}
	if !s.Findings.Tried {
		return false, "looking for the other routers"
	}
	return false, s.Findings.withErrors("some routers are not reachable")
}

// count returns how many replicas are starting, including this one, how many are expected, and
// whether number 0 is among them. A replica whose number is too high for the expected ones shows
// that there are more.
func (s *Candidate) count() (present, expected int, first bool) {
	expected = s.Findings.Peers.Replicas
	names := append([]string{s.Replica}, s.Starting...)
	slices.Sort(names)
	names = slices.Compact(names)
	for _, name := range names {
		if number, ok := s.number(name); ok {
			expected = max(expected, number+1)
			first = first || number == 0
		}
	}
	return len(names), expected, first
}

// number returns the number in a replica's name.
func (s *Candidate) number(replica string) (int, bool) {
	digits, ok := strings.CutPrefix(replica, s.Findings.Peers.NamePrefix)
	if !ok || s.Findings.Peers.NamePrefix == "" {
		return 0, false
	}
	number, err := strconv.Atoi(digits)
	return number, err == nil && number >= 0
}

// absent returns the first replica that has not started, as a remark in parentheses, if the names
// are known.
func (s *Candidate) absent(expected int) string {
	if s.Findings.Peers.NamePrefix == "" {
		return ""
	}
	for i := range expected {
		if name := s.Findings.Peers.NamePrefix + strconv.Itoa(i); name != s.Replica && !slices.Contains(s.Starting, name) {
			return " (" + name + " is missing)"
		}
	}
	return ""
}

// withErrors appends the errors of the search to a text.
func (s *Findings) withErrors(text string) string {
	for _, err := range []error{s.Err, s.JoinErr} {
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
