package cluster

import (
	"encoding/json"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"
)

// This file decides which WampCluster is the first to try out a new default router image, as a canary for the others.
//
// An upgrade of the operator changes the image of every WampCluster without spec.image. If that image is missing, each
// of them would lose a router. So one WampCluster replaces one router first, and the others wait for the outcome:
//
//   - The router becomes ready. The image is recorded in imageRecord.WorkingImages and needs no further trial, not even after a
//     later upgrade and a rollback.
//   - The image cannot be pulled, or its router crashes or stays unready. The other WampClusters keep waiting.
//   - The user sets spec.image to another image before the router is ready. That is treated as a failure, because it is how
//     users recover from a bad image.
//   - The pod fails for a reason unrelated to the image, such as the lack of a node. Another WampCluster then tries the
//     image.
//
// A trial can fail only in a WampCluster that has stopped a ready router for it. So a WampCluster that was already broken
// does not block the others. The state is stored as an imageRecord on each StatefulSet, from which any operator process can
// continue.

// imagesAnnotation is the StatefulSet annotation that stores, as JSON, which router images have worked in the WampCluster and
// which one it is testing; see imageRecord.
const imagesAnnotation = "wamp-operator.io/images"

// maxWorkingImages is how many working router images an imageRecord remembers. It equals the number of revisions that Helm keeps for
// rollbacks.
const maxWorkingImages = 10

// imageRecord lists the router images that have worked in one WampCluster, and the new default image that the WampCluster is
// testing as a canary for the others. It uses the image names that the operator applied, because admission webhooks may
// rewrite the names in templates and pods.
type imageRecord struct {
	// WorkingImages are the images with which a router has become ready, the latest one last.
	WorkingImages []string `json:"served,omitempty"`
	// CanaryImage is the new router image that this WampCluster is testing as a canary, or "". Since is when a ready router was
	// stopped for that test.
	CanaryImage string    `json:"trying,omitempty"`
	Since       time.Time `json:"since,omitzero"`
}

// parseImageRecord returns the imageRecord in the annotations of a StatefulSet. It is zero if they have no valid one.
func parseImageRecord(annotations map[string]string) imageRecord {
	var record imageRecord
	err := json.Unmarshal([]byte(annotations[imagesAnnotation]), &record)
	if err != nil {
		return imageRecord{}
	}
	return record
}

// WithWorkingImage returns the record after a router has become ready with image. It adds image to the images that are known
// to work. If image was being tested as a canary, that test ends.
func (r imageRecord) WithWorkingImage(image string) imageRecord {
	if !slices.Contains(r.WorkingImages, image) {
		kept := r.WorkingImages[max(0, len(r.WorkingImages)+1-maxWorkingImages):]
		r.WorkingImages = append(slices.Clone(kept), image)
	}
	if r.CanaryImage == image {
		return imageRecord{WorkingImages: r.WorkingImages}
	}
	return r
}

// trialPhase is the progress of a WampCluster's canary test of a new default router image.
type trialPhase int

// The states of the canary test of a router image.
const (
	// trialNone means that the WampCluster has not tested the new router image, or that its test was inconclusive and another
	// WampCluster may try.
	trialNone trialPhase = iota
	trialRunning
	trialFailed
)

// trialCluster describes whether one WampCluster is testing the new default router image as a canary, has failed with it, or
// could test it.
type trialCluster struct {
	Name  types.NamespacedName
	State trialPhase
	// Failure describes why the new router image did not work in this WampCluster. It is set only if State is trialFailed.
	Failure string
	// Candidate is true if the WampCluster could be the canary for the new router image: it has not tried the image yet, can
	// spare a router, and nothing blocks its rollout.
	Candidate bool
}

// blockingCluster returns the WampCluster for which the caller must wait before it uses a new router image: one that is
// testing the image as a canary, or has failed with it. If deferToCandidates is true, a WampCluster that could become the
// canary qualifies too. It returns nil if the caller may test the image itself. The result does not depend on the order of
// the list.
func blockingCluster(others []trialCluster, deferToCandidates bool) *trialCluster {
	var awaited *trialCluster
	for i := range others {
		other := &others[i]
		relevant := other.State != trialNone || deferToCandidates && other.Candidate
		if relevant && (awaited == nil || other.precedes(awaited)) {
			awaited = other
		}
	}
	return awaited
}

func (c *trialCluster) precedes(other *trialCluster) bool {
	if c.State != other.State {
		return c.State > other.State
	}
	return c.Name.String() < other.Name.String()
}
