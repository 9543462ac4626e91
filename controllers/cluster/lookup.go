package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/wamp-operator/wamp-operator/controllers/conditions"
)

// joinMessage returns a status message that explains why the router of pod has not joined the other routers yet. It returns
// "" if the router has joined or its state is unknown.
func (o observation) joinMessage(pod string) string {
	replica := o.view.Replicas[pod]
	if !hasState(replica) || replica.State.Waiting == "" {
		return ""
	}
	why := fmt.Sprintf("Router %s is waiting for other routers: %s", pod, conditions.Sentence(replica.State.Waiting))
	if dns := o.lookupFailure(); dns != "" {
		return why + " " + dns
	}
	if o.split {
		return why + " " + capitalized(openPortsAdvice)
	}
	return why
}

// lookupTimeout is how long a router may wait for the other routers before the status blames DNS. New pods appear in DNS
// after some seconds, or after half a minute if answers are cached.
const lookupTimeout = 15 * time.Second

// joinOverdue reports whether starting routers have been waiting for their peers for at least lookupTimeout.
func (s *scope) joinOverdue() bool {
	waits := slices.ContainsFunc(s.pods, func(pod corev1.Pod) bool {
		replica := s.view.Replicas[pod.Name]
		return hasState(replica) && replica.State.Waiting != ""
	})
	return s.hasLasted(&s.memory.peerWaitTimer, waits, lookupTimeout)
}

// lookupFailure returns a status message if failed or stale DNS lookups have kept routers from finding each other for a
// while. Otherwise it returns "".
func (o observation) lookupFailure() string {
	if !o.joinOverdue && o.disagreement == "" {
		return ""
	}
	for _, pod := range o.pods {
		replica := o.view.Replicas[pod.name]
		if !hasState(replica) || replica.State.Lookup == nil || !o.lacksAnyMember(replica.State.Members) {
			continue
		}
		cause := strings.TrimRight(replica.State.Lookup.Error, ".")
		if cause == "" {
			stale := slices.DeleteFunc(slices.Clone(replica.State.Lookup.Unreached), o.hasAddress)
			if len(stale) == 0 {
				continue // DNS returns the right addresses, so it is not the cause
			}
			cause = "DNS returns the address " + stale[0] + ", which belongs to no router"
		}
		return fmt.Sprintf("%s cannot resolve the addresses of the other routers: %s. Check the DNS of the Kubernetes cluster.", pod.name, cause)
	}
	return ""
}

// lacksAnyMember reports whether members, the member list of one router, lacks any router that reports to the operator.
func (o observation) lacksAnyMember(members []string) bool {
	return slices.ContainsFunc(o.pods, func(p podState) bool {
		return hasState(o.view.Replicas[p.name]) && !slices.Contains(members, p.name)
	})
}

func (o observation) hasAddress(ip string) bool {
	return slices.ContainsFunc(o.pods, func(p podState) bool { return p.ip == ip })
}
