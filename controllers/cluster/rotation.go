package cluster

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// keyState is the content of the gossip key's Secret. It is enough to continue a key rotation that another operator process
// has begun.
type keyState struct {
	// keys are the gossip keys. Routers send with the first key, and accept all of them.
	keys [][]byte
	// A user requests a key rotation by annotating the WampCluster. request is that annotation's value for the rotation in
	// progress, or "", and completedRequest is its value for the last completed rotation. next is the fingerprint of the new key.
	request, next, completedRequest string
}

func (k keyState) equal(other keyState) bool {
	return k.request == other.request && k.next == other.next && k.completedRequest == other.completedRequest &&
		slices.EqualFunc(k.keys, other.keys, bytes.Equal)
}

// keyReport is a running router's report of the gossip keys that it has loaded.
type keyReport struct {
	name string
	// stateKnown is true if the router's state stream is connected, so that the report is current.
	stateKnown bool
	// keys are the fingerprints of the router's keys, with the sending key first. loadError says why the router could not
	// load the key file, or is "".
	keys      []string
	loadError string
}

// compatibleWith reports whether this router can communicate with a router whose key fingerprints are next: each must accept
// the other's sending key.
func (r keyReport) compatibleWith(next []string) bool {
	return r.stateKnown && len(r.keys) > 0 && slices.Contains(next, r.keys[0]) && slices.Contains(r.keys, next[0])
}

// describe returns the router's name for a status message. If more than a delay keeps the router from loading new keys, the
// cause follows in parentheses.
func (r keyReport) describe() string {
	switch {
	case !r.stateKnown:
		return r.name + " (the operator cannot read its state)"
	case len(r.keys) == 0:
		return r.name + " (it does not report its keys: use a router image of the operator's version)"
	case r.loadError != "":
		return r.name + " (" + strings.TrimRight(r.loadError, ".") + ")"
	}
	return r.name
}

// maxListedRouters is the most routers that the status message about a key rotation names.
const maxListedRouters = 5

func listRouters(late []keyReport) string {
	var names []string
	for i, r := range late {
		if i == maxListedRouters {
			names = append(names, fmt.Sprintf("%d more", len(late)-i))
			break
		}
		names = append(names, r.describe())
	}
	return strings.Join(names, ", ")
}

// nextKeys computes the next step of a gossip key rotation. It returns the new content of the Secret, which equals the
// current content (have) if nothing is to be written. If the step has to wait for routers, it also returns a status message
// that names them.
//
// A rotation has four steps: append the new key, move it to the front, remove the old key, and mark the request as done. A
// key list is written only if it is compatible with the keys of every running router, so it does not matter when each router
// reads it. The rotation is done when all routers have dropped the old key. A request that arrives meanwhile starts another
// rotation afterwards.
func nextKeys(have keyState, request string, routers []keyReport, newKey func() []byte) (next keyState, waits string) {
	next = have
	ready, aim := func(r keyReport) bool { return r.compatibleWith(v1alpha1.KeyFingerprints(next.keys)) }, ""
	fingerprints := v1alpha1.KeyFingerprints(have.keys)
	position := slices.Index(fingerprints, have.next)
	switch {
	case have.request == "" && (request == "" || request == have.completedRequest):
		return have, ""
	case have.request == "" || position < 0: // a rotation starts, or the new key was removed from the Secret
		if have.request == "" {
			next.request = request
		}
		key := newKey()
		next.keys, next.next = append(slices.Clone(have.keys), key), v1alpha1.KeyFingerprints([][]byte{key})[0]
		aim = "to use a key of the Secret"
	case position > 0:
		key := have.keys[position]
		next.keys = append([][]byte{key}, slices.Delete(slices.Clone(have.keys), position, position+1)...)
		aim = "to accept the new key"
	case len(have.keys) > 1:
		next.keys = have.keys[:1]
		aim = "to use the new key"
	default:
		next.request = ""
		next.next = ""
		next.completedRequest = have.request
		ready = func(r keyReport) bool { return r.stateKnown && slices.Equal(r.keys, fingerprints) }
		aim = "to drop the old key"
	}
	var late []keyReport
	for _, r := range routers {
		if !ready(r) {
			late = append(late, r)
		}
	}
	if len(late) > 0 {
		return have, fmt.Sprintf("The gossip key is being replaced and waits for routers %s: %s.", aim, listRouters(late))
	}
	return next, ""
}

// keyMismatch returns the names of the routers whose gossip keys are incompatible with the keys in the Secret, so that a new
// router could not talk to them. It returns nil during a rotation.
func keyMismatch(have keyState, routers []keyReport) (names []string) {
	if have.request != "" || len(have.keys) == 0 {
		return nil
	}
	for _, r := range routers {
		if r.stateKnown && len(r.keys) > 0 && !r.compatibleWith(v1alpha1.KeyFingerprints(have.keys)) {
			names = append(names, r.name)
		}
	}
	return names
}
