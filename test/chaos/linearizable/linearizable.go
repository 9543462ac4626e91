package linearizable

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge/history"
)

// Options configures Check.
type Options struct {
	// Timeout limits the check of each procedure. The default is 10 s. A procedure that takes longer counts as
	// Undecided.
	Timeout time.Duration
	// Sides maps each replica to its side of a split in which both sides serve. Each side is then checked separately, and the history's
	// procedures must exist only during the split. If Sides is nil, the whole cluster is checked as one dealer, which is correct without
	// a split, and for a split in Majority mode.
	Sides map[string]string
	// Dir is the directory for HTML visualizations of wrong histories. If it is empty, none are written.
	Dir string
}

// Verdict is the result of Check.
type Verdict struct {
	Procedures, Operations int
	Undecided              []string // procedures for which Timeout was too short
	Wrong                  []Wrong
}

// Wrong is a procedure whose history no correct dealer could have produced.
type Wrong struct {
	Procedure string
	// Stuck is the first operation that cannot be added to the longest valid order that was found.
	Stuck string
	// Drawing is the file with the visualization, if Options.Dir is set.
	Drawing string
}

func (w Wrong) String() string {
	text := fmt.Sprintf("%s is not linearizable: %s", w.Procedure, w.Stuck)
	if w.Drawing != "" {
		text += ", see " + w.Drawing
	}
	return text
}

// Check decides for each procedure whether its history is linearizable: whether a single dealer could have produced it,
// with each operation taking effect at one moment between its Start and its End.
//
// The model dealer has a list of registrations in the order in which they were granted, one policy for all of them, and
// a position in the rotation. A Register is granted, or is refused because of `single` or a different policy. A Call is
// answered by the registration that the policy selects: a fixed one for first, last and single, the next one for
// roundrobin, and any for random. If the list is empty, a Call gets ERROR no_such_procedure.
//
// The guarantees cover only confirmed registrations. A call may therefore skip a registration whose REGISTERED had not
// been read when the call was sent, whose end began before the call was answered, or whose replica had a fault
// (history.Trouble) meanwhile. A registration may be granted beside one whose replica had a fault. An operation with
// no answer or with any other error took effect at some time after its Start, or not at all. Such a roundrobin call may
// have used any callee's turn.
//
// Time and memory grow fast with the length of a history and the number of concurrent operations. Use many procedures,
// each with a few dozen operations. A procedure may have up to 64 registrations.
func Check(ops []history.Op, o Options) (Verdict, error) {
	o.Timeout = cmp.Or(o.Timeout, 10*time.Second)
	var v Verdict
	faults := faultsByReplica(ops)
	for _, part := range partition(ops, o.Sides) {
		operations, err := prepare(part.ops, faults)
		if err != nil {
			return v, fmt.Errorf("%s: %w", part.name, err)
		}
		v.Procedures++
		v.Operations += len(operations)
		m := model.ToModel()
		result, info := porcupine.CheckOperationsVerbose(m, operations, o.Timeout)
		switch result {
		case porcupine.Unknown:
			v.Undecided = append(v.Undecided, part.name)
		case porcupine.Illegal:
			w := Wrong{Procedure: part.name, Stuck: stuck(operations, info)}
			if o.Dir != "" {
				w.Drawing = filepath.Join(o.Dir, fileName(part.name)+".html")
				if err := porcupine.VisualizePath(m, info, w.Drawing); err != nil {
					return v, fmt.Errorf("drawing %s: %w", part.name, err)
				}
			}
			v.Wrong = append(v.Wrong, w)
		}
	}
	return v, nil
}

// part is the history of one procedure. During a split, each side has its own part.
type part struct {
	name string
	ops  []history.Op
}

func partition(ops []history.Op, sides map[string]string) []part {
	index := map[string]int{}
	var parts []part
	for _, op := range ops {
		if op.Kind == history.Trouble {
			continue
		}
		name := op.Procedure
		if op.Realm != "" {
			name += " of " + op.Realm
		}
		if side := sides[op.Replica]; side != "" {
			name += " on side " + side
		}
		i, ok := index[name]
		if !ok {
			i = len(parts)
			index[name] = i
			parts = append(parts, part{name: name})
		}
		parts[i].ops = append(parts[i].ops, op)
	}
	return parts
}

func faultsByReplica(ops []history.Op) map[string][]span {
	all := map[string][]span{}
	for _, op := range ops {
		if op.Kind == history.Trouble {
			all[op.Replica] = append(all[op.Replica], span{op.Start, op.End})
		}
	}
	return all
}

// stuck describes the operation that blocks the longest valid order: of the operations not in that order, the one that ended first.
func stuck(operations []porcupine.Operation, info porcupine.LinearizationInfo) string {
	var longest []int
	for _, orders := range info.PartialLinearizations() {
		for _, order := range orders {
			if len(order) > len(longest) {
				longest = order
			}
		}
	}
	var first *porcupine.Operation
	for i := range operations {
		if !slices.Contains(longest, i) && (first == nil || operations[i].Return < first.Return) {
			first = &operations[i]
		}
	}
	if first == nil {
		return "no order was found"
	}
	return fmt.Sprintf("%q, which began at %.6f s and ended at %.6f s, fits nowhere",
		first.Input.(request).describe(first.Output.(answer)), float64(first.Call)/1e9, float64(first.Return)/1e9)
}

func fileName(procedure string) string {
	return strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || r == '.' || r == '-' {
			return r
		}
		return '_'
	}, procedure)
}
