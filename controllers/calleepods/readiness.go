package calleepods

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
	"github.com/wamp-operator/wamp-operator/internal/rules/succession"
)

// rollbackPause is how long a pod in a rollback must go without a new registration before its readiness gate opens. No other
// pod of its release is left to show how many procedures to expect.
const rollbackPause = 3 * time.Second

// maxLookupWait is how long after a pod's last registration its readiness gate may stay closed while the operator finds out
// which pods the other callees run in. These lookups are rate-limited, so without maxLookupWait the gate would never open
// while sessions come and go faster than that rate.
const maxLookupWait = 30 * time.Second

// missingProcedures describes the procedures of one WampService that a callee has not registered. A count of 0 means none.
type missingProcedures struct {
	service string
	count   int
	// uris lists the first few missing procedures.
	uris []string
}

// or returns whichever of p and other is not empty. If neither is empty, it returns the one whose service name sorts first,
// so that messages do not depend on map order.
func (p missingProcedures) or(other missingProcedures) missingProcedures {
	if p.count == 0 || other.count > 0 && other.service < p.service {
		return other
	}
	return p
}

// procedures formats the missing procedures for a message.
func (p missingProcedures) procedures() string {
	switch more := p.count - len(p.uris); {
	case len(p.uris) == 0:
		return fmt.Sprintf("%d procedures", p.count)
	case more > 0:
		return fmt.Sprintf("%s and %d more", strings.Join(p.uris, ", "), more)
	}
	return strings.Join(p.uris, ", ")
}

// gateObstacle returns why the readiness gate of p must stay closed, or "" if it can open. all lists the callee pods with
// the gate in p's namespace. If the gate only waits for a delay, wait is the remaining time.
//
// A pod must register the procedures that its WampService lists, and the procedures of the ready pods of its own revision.
// The first pod of a revision is compared with the pods of earlier releases instead. That comparison is skipped if the
// workload has a later release: the pod is then part of a rollback, which is meant to remove the procedures that the later
// release added.
func gateObstacle(p *gatedPod, all []*gatedPod, declared declarations, now time.Time) (message string, wait time.Duration) {
	if p.missingRequired.count > 0 {
		return fmt.Sprintf("The callee has not registered %s, which WampService %s lists. "+
			"If this release does not have them, set optional: true in their entries of spec.procedures.",
			p.missingRequired.procedures(), p.missingRequired.service), 0
	}
	var siblings, earlier []*gatedPod
	rollback := false
	for _, other := range all {
		switch {
		case other.gate != corev1.ConditionTrue:
		case p.sharesRevision(other):
			siblings = append(siblings, other)
		case !p.sharesWorkload(other):
		case other.release.created.After(p.release.created):
			rollback = true
		default:
			earlier = append(earlier, other)
		}
	}
	if len(siblings) > 0 {
		earlier = siblings
		rollback = false
	}
	absent := absentDeclarations(p, earlier, declared.optional)
	// Pods of a StatefulSet or DaemonSet are exempt, because they may be shards that serve different procedures.
	if len(absent) > 0 && p.revision.kind == kindReplicaSet {
		return fmt.Sprintf("The callee has not registered for %s %s, which the ready pods of its Deployment serve (%d such declarations). "+
			"If this release drops it on purpose, delete it, or set optional: true in all entries of its spec.procedures.",
			absent[0].Kind, absent[0].Name, len(absent)), 0
	}
	var lacked missingProcedures
	unproven := rollback
	for i := range declared.services {
		if !rollback {
			found, laterOnly := declared.services[i].missingIn(p)
			lacked = lacked.or(found)
			unproven = unproven || laterOnly
		}
	}
	if lacked.count > 0 {
		return fmt.Sprintf("The callee has not registered %s, which other instances of WampService %s serve. "+
			"If this release removes them on purpose, add entries with optional: true to spec.procedures.",
			lacked.procedures(), lacked.service), 0
	}
	wait = rollbackPause - now.Sub(p.maxRegistrationsAt)
	if unproven && wait > 0 {
		return "Other pods have a later release or are canaries, and this pod may still be registering.", wait
	}
	if len(earlier) == 0 && p.revision.kind == kindReplicaSet && now.Sub(p.maxRegistrationsAt) < maxLookupWait && p.mayServeLessThanUnidentifiedPod(declared) {
		return "Other callees serve declarations that this one lacks, and their pods have not been looked up yet.", throttledRetry
	}
	return "", 0
}

// mayServeLessThanUnidentifiedPod reports whether p may lack procedures of a pod that it replaces, judging by the callees
// whose pods the operator has not looked up yet. It reports true if such a callee shares a WampProcedure or WampService with
// p, and also serves a required one for which p has not registered.
func (p *gatedPod) mayServeLessThanUnidentifiedPod(declared declarations) bool {
	shared := func(key snapshot.ObjectKey) bool { return p.declarations[key] }
	lacked := func(key snapshot.ObjectKey) bool { return !p.declarations[key] && !declared.optional[key] }
	for _, c := range declared.awaitingPodLookup {
		if slices.ContainsFunc(c.declarations, shared) && slices.ContainsFunc(c.declarations, lacked) {
			return true
		}
	}
	return false
}

func (p *gatedPod) sharesRevision(other *gatedPod) bool {
	return p.revision != revision{} && p.revision == other.revision
}

func (p *gatedPod) sharesWorkload(other *gatedPod) bool {
	return p.release.workload != "" && p.release.workload == other.release.workload
}

// absentDeclarations returns the WampProcedures and WampServices that every pod in predecessors serves, and the new pod p
// does not. An object that only some of those pods serve is not required: for example, a pod may register for it only while
// it is a leader.
func absentDeclarations(p *gatedPod, predecessors []*gatedPod, dispensable map[snapshot.ObjectKey]bool) []snapshot.ObjectKey {
	if len(predecessors) == 0 {
		return nil
	}
	registered := func(key snapshot.ObjectKey) bool { return p.declarations[key] }
	optional := func(key snapshot.ObjectKey) bool {
		return dispensable[key] || slices.ContainsFunc(predecessors, func(other *gatedPod) bool { return !other.declarations[key] })
	}
	byName := func(a, b snapshot.ObjectKey) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Kind, b.Kind))
	}
	return succession.Missing(maps.Keys(predecessors[0].declarations), registered, optional, byName)
}
