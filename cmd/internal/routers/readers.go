package routers

import (
	"context"
	"errors"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/incidents"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

const (
	// together is how many routers are asked at once.
	together = 16
	// looks is how often lists are read that differ, and again the pause in between: callees that come
	// and go make them differ for a moment.
	looks = 3
	again = 400 * time.Millisecond
)

// Readers are those of the routers of a cluster, by the names of the routers.
type Readers map[string]*Reader

// Close ends the connections.
func (all Readers) Close() {
	for _, r := range all {
		r.Close()
	}
}

// Look reads the state of the routers into c, with the undeclared procedures that are selected. It reads again while
// their callee lists differ.
func (all Readers) Look(ctx context.Context, c *Cluster, selection view.Selection) {
	changes := 0
	for look := 1; ; look++ {
		before := c.States
		all.readStates(ctx, c, selection)
		if look > 1 && allListsChanged(before, c.States) {
			changes++
		}
		if look == looks || c.Agree() || !pause(ctx, again) {
			break
		}
	}
	c.ListsKeepChanging = changes == looks-1
	c.Links = askHeard(all, c, func(r *Reader) (*v1alpha1.RouterLinks, error) { return r.links(ctx) })
	c.Problems = askHeard(all, c, func(r *Reader) (*view.Problems, error) { return r.problems(ctx) })
	c.Ended = askHeard(all, c, func(r *Reader) (*view.EndedCalls, error) { return r.ended(ctx) })
}

// allListsChanged reports whether the callee lists of each router have changed between two reads.
func allListsChanged(before, after map[string]*v1alpha1.RouterState) bool {
	for name, state := range after {
		if before[name] == nil || before[name].Router.ListHash == state.Router.ListHash {
			return false
		}
	}
	return true
}

// pause waits, and reports false if ctx ends first.
func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}

// Callees asks the routers of c that responded about one procedure.
func (all Readers) Callees(ctx context.Context, c *Cluster, key view.ProcedureKey) map[string]*v1alpha1.RouterCallees {
	answers, _ := ask(all.heard(c), func(r *Reader) (*v1alpha1.RouterCallees, error) { return r.callees(ctx, key) })
	return answers
}

// Figures returns the figures of all declared procedures, or of one with its callees, by router. The second
// result has the routers that did not answer, with the reason.
func (all Readers) Figures(ctx context.Context, of *view.ProcedureKey) (map[string]*v1alpha1.RouterFigures, map[string]string) {
	return ask(all, func(r *Reader) (*v1alpha1.RouterFigures, error) { return r.figures(ctx, of) })
}

// Histories returns what the routers have recorded, by router. The second result has the routers that did not
// answer, with the reason.
func (all Readers) Histories(ctx context.Context) (map[string]*incidents.History, map[string]string) {
	return ask(all, func(r *Reader) (*incidents.History, error) {
		history := &incidents.History{}
		return history, r.get(ctx, "/v1/history", nil, history)
	})
}

// heard returns the readers of the routers whose state c has.
func (all Readers) heard(c *Cluster) Readers {
	heard := Readers{}
	for name, r := range all {
		if c.States[name] != nil {
			heard[name] = r
		}
	}
	return heard
}

// askHeard asks the routers whose state c has for something that older routers may not serve. A router
// that fails in another way counts as not heard.
func askHeard[T any](all Readers, c *Cluster, read func(*Reader) (*T, error)) map[string]*T {
	answers, trouble := ask(all.heard(c), func(r *Reader) (*T, error) {
		answer, err := read(r)
		if errors.Is(err, errUnknownPath) {
			return nil, nil
		}
		return answer, err
	})
	for name, why := range trouble {
		c.Trouble[name] = why
		delete(c.States, name)
	}
	return answers
}

// ask calls read for every router, some at a time. It returns the answers that are not nil, and the errors.
func ask[T any](all Readers, read func(*Reader) (*T, error)) (map[string]*T, map[string]string) {
	answers, failures := view.AskAll(all, together, read)
	trouble := map[string]string{}
	for name, err := range failures {
		trouble[name] = err.Error()
	}
	return answers, trouble
}
