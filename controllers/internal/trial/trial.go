// Package trial decides which WampCluster may stop a router for a default image that no router has run yet.
//
// An upgrade of the operator changes the image of every WampCluster without spec.image. If that image is missing, each
// of them would lose a router. So one WampCluster replaces one router first, and the others wait for the outcome:
//
//   - The router becomes ready. The image is recorded as served, and nothing waits for it again, not even after a
//     later upgrade and a rollback.
//   - The image cannot be pulled, or its router crashes or stays unready. The others keep waiting.
//   - The owner selects another image with spec.image first. That counts as a failure, since it is how owners repair one.
//   - The pod does not get as far as its image, for example for lack of a node. Another WampCluster tries the image.
//
// An image fails only in a WampCluster that stopped a ready router for it, so an already broken one blocks no other.
// The state is a Record on each StatefulSet, from which any operator can continue.
package trial

import (
	"encoding/json"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"
)

// Annotation on a StatefulSet holds its Record.
const Annotation = "wamp-operator.io/images"

// maxServed is how many images a Record keeps. Helm keeps as many revisions.
const maxServed = 10

// Record is what the routers of one WampCluster have shown about images. It has the images that the operator applied,
// because admission may rewrite those of templates and pods.
type Record struct {
	// Served are the images with which a router has become ready, the latest one last.
	Served []string `json:"served,omitempty"`
	// Trying is the image for which a ready router was stopped as a trial, and Since is the time of that.
	Trying string    `json:"trying,omitempty"`
	Since  time.Time `json:"since,omitzero"`
}

// Parse returns the Record in the annotations of a StatefulSet. It is zero if they have no valid one.
func Parse(annotations map[string]string) Record {
	var record Record
	err := json.Unmarshal([]byte(annotations[Annotation]), &record)
	if err != nil {
		return Record{}
	}
	return record
}

// WithServed returns the record of a WampCluster that has a ready router with an image.
func (r Record) WithServed(image string) Record {
	if !slices.Contains(r.Served, image) {
		kept := r.Served[max(0, len(r.Served)+1-maxServed):]
		r.Served = append(slices.Clone(kept), image)
	}
	if r.Trying == image {
		return Record{Served: r.Served}
	}
	return r
}

// State is how far the trial of one WampCluster is.
type State int

// The states of a trial.
const (
	// None is the state of a WampCluster that has not tried the image, or has passed the trial on.
	None State = iota
	Running
	Failed
)

// Cluster is the part that one WampCluster has in the trial of the default image.
type Cluster struct {
	Name  types.NamespacedName
	State State
	// Failure is what is wrong with the pod, in state Failed.
	Failure string
	// Candidate reports that the WampCluster has not tried the image, can spare a router, and is not held otherwise.
	Candidate bool
}

// Awaited returns the one of others that a WampCluster must wait for, or nil if it may begin a trial. With yields, it
// also waits for a candidate. The result does not depend on the order of others.
func Awaited(others []Cluster, yields bool) *Cluster {
	var awaited *Cluster
	for i := range others {
		other := &others[i]
		relevant := other.State != None || yields && other.Candidate
		if relevant && (awaited == nil || other.precedes(awaited)) {
			awaited = other
		}
	}
	return awaited
}

func (c *Cluster) precedes(other *Cluster) bool {
	if c.State != other.State {
		return c.State > other.State
	}
	return c.Name.String() < other.Name.String()
}
