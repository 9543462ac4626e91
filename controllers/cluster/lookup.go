package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// unjoined returns what a router waits for that does not serve with the others yet; empty when that is not
// known, or it does.
func (o observation) unjoined(pod string) string {
	replica := o.view.Replicas[pod]
	if !heard(replica) || replica.State.Waiting == "" {
		return ""
	}
	why := fmt.Sprintf("Router %s is waiting for other routers: %s", pod, sentence(replica.State.Waiting))
	if dns := o.lookupFailure(); dns != "" {
		return why + " " + dns
	}
	if o.split {
		return why + " " + capitalized(openPorts)
	}
	return why
}

// lookupPatience is how long a router may wait for others before DNS is named as the cause: it learns of new
// pods after some seconds, or after half a minute where answers are cached.
const lookupPatience = 15 * time.Second

// waitsLong reports whether some router has been waiting for others for long.
func (s *scope) waitsLong() bool {
	waits := slices.ContainsFunc(s.pods, func(pod corev1.Pod) bool {
		replica := s.view.Replicas[pod.Name]
		return heard(replica) && replica.State.Waiting != ""
	})
	return s.hasLasted(&s.memory.waiting, waits, lookupPatience)
}

// lookupFailure returns why DNS has kept routers from meeting for a while; empty when they have met, or DNS is not
// the cause.
func (o observation) lookupFailure() string {
	if !o.waitsLong && o.disagreement == "" {
		return ""
	}
	for _, pod := range o.pods {
		replica := o.view.Replicas[pod.name]
		if !heard(replica) || replica.State.Lookup == nil || !o.misses(replica.State.Members) {
			continue
		}
		wrong := strings.TrimRight(replica.State.Lookup.Error, ".")
		if wrong == "" {
			stale := slices.DeleteFunc(slices.Clone(replica.State.Lookup.Unreached), o.hasAddress)
			if len(stale) == 0 {
				continue // the addresses are right: something else is in the way
			}
			wrong = "DNS returns the address " + stale[0] + ", which belongs to no router"
		}
		return fmt.Sprintf("%s cannot resolve the addresses of the other routers: %s. Check the DNS of the Kubernetes cluster.", pod.name, wrong)
	}
	return ""
}

// misses reports whether a router whose state is known is not among the members that another one sees.
func (o observation) misses(members []string) bool {
	return slices.ContainsFunc(o.pods, func(p podState) bool {
		return heard(o.view.Replicas[p.name]) && !slices.Contains(members, p.name)
	})
}

func (o observation) hasAddress(ip string) bool {
	return slices.ContainsFunc(o.pods, func(p podState) bool { return p.ip == ip })
}
