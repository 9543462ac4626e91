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
	// Served means that routers serve. Single services can still have problems.
	Served Serving = "Served"
	// NotServed means that the routers have no majority.
	NotServed Serving = "NotServed"
)

// Evidence holds what a tool has read from the routers.
type Evidence struct {
	// Replicas is the number of routers that the tool expects.
	Replicas int
	// States maps the name of each router that answers to its state. Silent names the routers that do not answer.
	States map[string]*v1alpha1.RouterReplicaState
	Silent []string
	// Standalone is true if no operator runs the routers.
	Standalone bool
}

// Verdict is the state of a cluster as a whole.
type Verdict struct {
	Serving Serving `json:"serving"`
	// Headline states the verdict in one sentence, and Text adds the cause and the remedy. Both are empty if Serving is Served.
	Headline string `json:"headline,omitempty"`
	Text     string `json:"text,omitempty"`
}

// Verdict returns what the evidence shows.
func (e *Evidence) Verdict() Verdict {
	var minority *v1alpha1.RouterReplicaState
	for _, name := range slices.Sorted(maps.Keys(e.States)) {
		switch state := e.States[name]; {
		case state.Ready:
			return Verdict{Serving: Served}
		case state.Minority && (minority == nil || len(state.Unreached) < len(minority.Unreached)):
			minority = state
		}
	}
	if minority == nil {
		return Verdict{Serving: Served}
	}
	return e.lostMajority(minority)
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
