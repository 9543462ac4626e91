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

// Annotation holds the History of a WampCluster. It is on the StatefulSet, so that a restart of the operator does not
// reset the back-off.
const Annotation = "wamp-operator.io/placement-repairs"

const (
	// MaxRepairs is the number of repairs after which the operator gives up until the History has expired.
	MaxRepairs = 6
	// firstBackoff is the pause after the first repair. It doubles with each further one.
	firstBackoff = 30 * time.Second
	// expiry is how long after the last repair a well-placed cluster loses its History. Success alone does not reset
	// it, because an autoscaler may undo each repair.
	expiry = time.Hour
)

// History counts the recent repairs of a WampCluster.
type History struct {
	Repairs int `json:"repairs"`
	// Last is when the last repair began, and Pod is the pod that it replaces.
	Last time.Time `json:"last"`
	Pod  types.UID `json:"pod"`
	// Targets is the Risk.Fingerprint of the last repair, and Excess how crowded the routers were before it. Both are
	// zero once the routers have been well placed since.
	Targets string `json:"targets,omitempty"`
	Excess  int    `json:"excess,omitempty"`
}

// Fingerprint identifies the nodes at which a repair aims, and the template of the pod.
func (r *Risk) Fingerprint() string {
	var nodes []string
	for _, node := range r.Targets {
		nodes = append(nodes, fmt.Sprint(node.Name, node.UID, node.Status.Allocatable.Cpu(), node.Status.Allocatable.Memory()))
	}
	slices.Sort(nodes)
	sum := sha256.Sum256(fmt.Append(nil, r.Move.Labels[appsv1.StatefulSetRevisionLabel], nodes))
	return hex.EncodeToString(sum[:8])
}

// InVain reports whether the last repair aimed at the same nodes, and did not lessen the risk.
func (h History) InVain(risk *Risk) bool {
	return h.Pod != risk.Move.UID && h.Targets == risk.Fingerprint() && risk.excess >= h.Excess
}

// Succeeded returns the History of a cluster that is well placed.
func (h History) Succeeded() History {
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

// Next returns the earliest time at which a pod may be replaced, or false if the operator has given up. A repair whose
// eviction was refused continues at once.
func (h History) Next(pod types.UID) (time.Time, bool) {
	switch {
	case h.Repairs == 0 || h.Pod == pod:
		return time.Time{}, true
	case h.Repairs >= MaxRepairs:
		return time.Time{}, false
	}
	return h.Last.Add(firstBackoff << (h.Repairs - 1)), true
}

// With returns the History after the repair of a risk has begun.
func (h History) With(risk *Risk, now time.Time) History {
	if h.Pod == risk.Move.UID {
		return h
	}
	return History{Repairs: h.Repairs + 1, Last: now.UTC().Truncate(time.Second), Pod: risk.Move.UID, Targets: risk.Fingerprint(), Excess: risk.excess}
}

// Expired reports whether a cluster that is well placed now can drop the History.
func (h History) Expired(now time.Time) bool {
	return h.Repairs > 0 && now.Sub(h.Last) >= expiry
}
