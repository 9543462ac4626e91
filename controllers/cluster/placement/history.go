package placement

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/types"
)

// Annotation is the StatefulSet annotation that stores the History of evictions that were meant to spread the routers
// better. A restart of the operator therefore does not reset the back-off between these evictions.
const Annotation = "wamp-operator.io/placement-repairs"

const (
	// MaxRepairs is how many routers the operator evicts to improve their placement before it gives up until the History
	// expires.
	MaxRepairs = 6
	// firstBackoff is the pause after the first eviction that moves a router to another node or zone. It doubles with each
	// further eviction.
	firstBackoff = 30 * time.Second
	// expiry is how long after the last eviction of a router the History is dropped, provided that the routers are well
	// spread. A successful move alone does not reset the History, because a node autoscaler may undo each move.
	expiry = time.Hour
)

// History records a WampCluster's recent placement repairs, which are evictions that move a router to another node or zone.
type History struct {
	Repairs int `json:"repairs"`
	// Last is when the operator last began to move a router to another node or zone, and Pod is the UID of the pod that it
	// evicts for that.
	Last time.Time `json:"last"`
	Pod  types.UID `json:"pod"`
	// Targets and Excess describe the situation before the last eviction, to detect that it did not help. Targets is a hash
	// of the nodes to which the router was meant to move (Risk.Fingerprint). Excess is how many routers too many the crowded
	// nodes and zones had. Both are cleared once the routers are well spread.
	Targets string `json:"targets,omitempty"`
	Excess  int    `json:"excess,omitempty"`
}

// Fingerprint returns a hash of the target nodes and of the template revision of the pod to move.
func (r *Risk) Fingerprint() string {
	var nodes []string
	for _, node := range r.Targets {
		nodes = append(nodes, fmt.Sprint(node.Name, node.UID, node.Status.Allocatable.Cpu(), node.Status.Allocatable.Memory()))
	}
	slices.Sort(nodes)
	sum := sha256.Sum256(fmt.Append(nil, r.PodToEvict.Labels[appsv1.StatefulSetRevisionLabel], nodes))
	return hex.EncodeToString(sum[:8])
}

// LastRepairFailed reports whether the last eviction had the same target nodes as risk, and did not spread the routers
// better.
func (h History) LastRepairFailed(risk *Risk) bool {
	return h.Pod != risk.PodToEvict.UID && h.Targets == risk.Fingerprint() && risk.excess >= h.Excess
}

// AfterSuccess returns the History to store once the routers are well spread. It forgets the situation before the last
// eviction, but keeps the back-off between evictions.
func (h History) AfterSuccess() History {
	return History{Repairs: h.Repairs, Last: h.Last, Pod: h.Pod}
}

// ParseHistory returns the History in the annotations of a StatefulSet. It is empty if there is no valid one.
func ParseHistory(annotations map[string]string) History {
	var history History
	err := json.Unmarshal([]byte(annotations[Annotation]), &history)
	if err != nil || history.Repairs < 0 {
		return History{}
	}
	return history
}

// NextEvictionTime returns the earliest time at which pod may be evicted to spread the routers better. It reports false after MaxRepairs
// evictions. If the last attempt was for the same pod, that eviction was refused, and may be retried at once.
func (h History) NextEvictionTime(pod types.UID) (time.Time, bool) {
	switch {
	case h.Repairs == 0 || h.Pod == pod:
		return time.Time{}, true
	case h.Repairs >= MaxRepairs:
		return time.Time{}, false
	}
	return h.Last.Add(firstBackoff << (h.Repairs - 1)), true
}

// WithEviction returns the History with the eviction of risk.PodToEvict added, unless that eviction is already recorded.
func (h History) WithEviction(risk *Risk, now time.Time) History {
	if h.Pod == risk.PodToEvict.UID {
		return h
	}
	return History{Repairs: h.Repairs + 1, Last: now.UTC().Truncate(time.Second), Pod: risk.PodToEvict.UID, Targets: risk.Fingerprint(), Excess: risk.excess}
}

// Expired reports whether the last eviction of a router is old enough for the History to be dropped. The caller checks that
// the routers are well spread.
func (h History) Expired(now time.Time) bool {
	return h.Repairs > 0 && now.Sub(h.Last) >= expiry
}
