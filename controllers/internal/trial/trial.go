// Package trial decides which WampCluster is the first to try out a new default router image, as a canary for the others.
//
// An upgrade of the operator changes the image of every WampCluster without spec.image. If that image is missing, each
// of them would lose a router. So one WampCluster replaces one router first, and the others wait for the outcome:
//
//   - The router becomes ready. The image is recorded in Record.WorkingImages and needs no further trial, not even after a
//     later upgrade and a rollback.
//   - The image cannot be pulled, or its router crashes or stays unready. The other WampClusters keep waiting.
//   - The user sets spec.image to another image before the router is ready. That is treated as a failure, because it is how
//     users recover from a bad image.
//   - The pod fails for a reason unrelated to the image, such as the lack of a node. Another WampCluster then tries the
//     image.
//
// A trial can fail only in a WampCluster that has stopped a ready router for it. So a WampCluster that was already broken
// does not block the others. The state is stored as a Record on each StatefulSet, from which any operator process can
// continue.
package trial

import (
	"encoding/json"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"
)

// Annotation is the StatefulSet annotation that stores, as JSON, which router images have worked in the WampCluster and
// which one it is testing; see Record.
const Annotation = "wamp-operator.io/images"

// maxWorkingImages is how many working router images a Record remembers. It equals the number of revisions that Helm keeps for
// rollbacks.
const maxWorkingImages = 10

// Record lists the router images that have worked in one WampCluster, and the new default image that the WampCluster is
// testing as a canary for the others. It uses the image names that the operator applied, because admission webhooks may
// rewrite the names in templates and pods.
type Record struct {
	// WorkingImages are the images with which a router has become ready, the latest one last.
	WorkingImages []string `json:"served,omitempty"`
	// CanaryImage is the new router image that this WampCluster is testing as a canary, or "". Since is when a ready router was
	// stopped for that test.
	CanaryImage string    `json:"trying,omitempty"`
	Since       time.Time `json:"since,omitzero"`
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

// WithWorkingImage returns the record after a router has become ready with image. It adds image to the images that are known
// to work. If image was being tested as a canary, that test ends.
func (r Record) WithWorkingImage(image string) Record {
	if !slices.Contains(r.WorkingImages, image) {
		kept := r.WorkingImages[max(0, len(r.WorkingImages)+1-maxWorkingImages):]
		r.WorkingImages = append(slices.Clone(kept), image)
	}
	if r.CanaryImage == image {
		return Record{WorkingImages: r.WorkingImages}
	}
	return r
}

// State is the progress of a WampCluster's canary test of a new default router image.
type State int

// The states of the canary test of a router image.
const (
	// None means that the WampCluster has not tested the new router image, or that its test was inconclusive and another
	// WampCluster may try.
	None State = iota
	Running
	Failed
)

// Cluster describes whether one WampCluster is testing the new default router image as a canary, has failed with it, or
// could test it.
type Cluster struct {
	Name  types.NamespacedName
	State State
	// Failure describes why the new router image did not work in this WampCluster. It is set only if State is Failed.
	Failure string
	// Candidate is true if the WampCluster could be the canary for the new router image: it has not tried the image yet, can
	// spare a router, and nothing blocks its rollout.
	Candidate bool
}

// BlockingCluster returns the WampCluster for which the caller must wait before it uses a new router image: one that is
// testing the image as a canary, or has failed with it. If deferToCandidates is true, a WampCluster that could become the
// canary qualifies too. It returns nil if the caller may test the image itself. The result does not depend on the order of
// the list.
func BlockingCluster(others []Cluster, deferToCandidates bool) *Cluster {
	var awaited *Cluster
	for i := range others {
		other := &others[i]
		relevant := other.State != None || deferToCandidates && other.Candidate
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
