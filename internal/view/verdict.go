package view

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/phrase"
)

// Serving is the answer to whether a cluster's routers serve calls.
type Serving string

// The values of Serving.
const (
	// Served means that routers serve, and that the problems of all of them are known. Single services can still fail.
	Served Serving = "Served"
	// NotServed means that no router serves.
	NotServed Serving = "NotServed"
	// NotKnown means that the evidence shows neither. Nothing may then be called served or healthy.
	NotKnown Serving = "NotKnown"
)

// Evidence holds what a tool has just read from the routers. It must not contain the last word of a router that has since
// fallen silent.
type Evidence struct {
	// Replicas is the number of routers that the tool expects.
	Replicas int
	// States maps the name of each router that answers to its state. Silent names the routers that do not answer.
	States map[string]*v1alpha1.RouterReplicaState
	Silent []string
	// Problems maps the name of a router to the problems that it has just reported.
	Problems map[string]*Problems
	// Standalone is true if no operator runs the routers.
	Standalone bool
}

// Verdict is the state of a cluster as a whole.
type Verdict struct {
	Serving Serving `json:"serving"`
	// Headline states the verdict in one sentence, and Text adds the cause and the remedy. Both are empty if Serving is Served,
	// and Text may be empty otherwise.
	Headline string `json:"headline,omitempty"`
	Text     string `json:"text,omitempty"`
}

// Verdict returns what the evidence shows. The web UI and the commands take it from here, so that they agree.
func (e *Evidence) Verdict() Verdict {
	var ready []*v1alpha1.RouterReplicaState
	var minority *v1alpha1.RouterReplicaState
	for _, name := range slices.Sorted(maps.Keys(e.States)) {
		switch state := e.States[name]; {
		case state.Ready:
			ready = append(ready, state)
		case state.Minority && (minority == nil || len(state.Unreached) < len(minority.Unreached)):
			minority = state
		}
	}
	switch {
	case len(ready) > 0:
		return e.whileServing(ready)
	case minority != nil:
		return e.lostMajority(minority)
	case len(e.States) == 0 && e.Replicas > 0:
		return notKnown("No router answers.")
	case len(e.Silent) > 0:
		return notKnown("No answer from " + phrase.AtMost(e.Silent, 5) + ", and no other router is ready.")
	}
	return Verdict{Serving: NotServed, Headline: "Nothing is served: no router is ready."}
}

func notKnown(why string) Verdict {
	return Verdict{Serving: NotKnown, Headline: "Whether calls are served is not known.", Text: why}
}

// whileServing returns the verdict on a cluster with ready routers. Each router judges the calls of its own callers, so it needs
// the problems of every router that those are linked to.
func (e *Evidence) whileServing(ready []*v1alpha1.RouterReplicaState) Verdict {
	unread := map[string]bool{}
	for _, state := range ready {
		unread[state.Replica] = true
		for _, member := range state.Members {
			unread[member] = unread[member] || !slices.Contains(state.Unreached, member)
		}
	}
	for name, state := range e.States {
		// A router that claims to be ready, and has not looked for problems, has stopped serving since it made that claim.
		if problems := e.Problems[name]; !state.Ready || problems != nil && !problems.Unevaluated {
			delete(unread, state.Replica)
		}
	}
	maps.DeleteFunc(unread, func(_ string, isUnread bool) bool { return !isUnread })
	if len(unread) == 0 {
		return Verdict{Serving: Served}
	}
	return notKnown("The problems at " + phrase.AtMost(slices.Sorted(maps.Keys(unread)), 5) + " could not be read.")
}

// lostMajority returns the verdict on a cluster whose best-connected router, which has the given state, is in a minority.
func (e *Evidence) lostMajority(state *v1alpha1.RouterReplicaState) Verdict {
	size := cmp.Or(state.ClusterSize, e.Replicas)
	missing := state.Unreached
	if len(missing) == 0 {
		missing = e.Silent
	}
	// Members can lag behind the links, and Unreached lacks the routers whose names the router does not know.
	present := max(1, min(len(state.Members), size-len(state.Unreached), size/2))
	verb := "are"
	if present == 1 {
		verb = "is"
	}
	who := phrase.AtMost(missing, 5)
	if len(missing) == 0 {
		who = "all routers but " + phrase.AtMost(state.Members, 5)
	}
	remedy := "Check their pods and nodes; the WampCluster's condition Ready names the remedy."
	if e.Standalone {
		remedy = "Start them, or restore the network to them. If they are gone for good, follow docs/standalone.md#recover-a-lost-majority."
	}
	return Verdict{
		Serving:  NotServed,
		Headline: fmt.Sprintf("Nothing is served: %d of %d routers %s no majority.", present, size, verb),
		Text:     fmt.Sprintf("Missing: %s. %s Routers that are only cut off may serve on their own side.", who, remedy),
	}
}
