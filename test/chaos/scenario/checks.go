package scenario

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge/history"
	"github.com/wamp-operator/wamp-operator/test/chaos/linearizable"
	"github.com/wamp-operator/wamp-operator/test/chaos/load"
)

// historyCheckTimeout is the timeout for checking the history of one procedure.
const historyCheckTimeout = 2 * time.Second

// judge records the guarantees that the run has violated.
func (r *Run) judge() error {
	l := &r.line
	stalls, err := r.stalls()
	if err != nil {
		return err
	}
	r.excuse(stalls)
	if l.Calls == 0 {
		r.broken("no call ended")
	}
	if l.Unanswered > 0 {
		r.broken("%d calls were not answered", l.Unanswered)
	}
	if l.Twice > 0 {
		r.broken("%d calls were delivered twice", l.Twice)
	}
	if l.Report.Failed() > 0 {
		if err := save(filepath.Join(l.Dir, "errors.jsonl"), r.loadState.Failures()); err != nil {
			return err
		}
	}
	if l.Rotation.PassedOver > 0 && !r.scenario.AnyRotation {
		first := "not kept"
		if len(l.Rotation.First) > 0 {
			first = l.Rotation.First[0].String()
		}
		r.broken("callees were passed over %d times; the first: %s", l.Rotation.PassedOver, first)
		for procedure, ops := range r.loadState.Evidence() {
			if err := save(filepath.Join(l.Dir, procedure+".jsonl"), ops); err != nil {
				return err
			}
		}
	}
	if denied := r.denied(stalls); len(denied) > 0 {
		r.broken("%d calls found no procedure although a callee was there all the time", len(denied))
		if err := save(filepath.Join(l.Dir, "denied.jsonl"), denied); err != nil {
			return err
		}
	}
	if r.scenario.NoFailures && l.Report.Failed() > 0 {
		r.broken("%d calls failed: %v", l.Report.Failed(), l.Errors)
	}
	if r.paths != nil {
		r.judgePaths()
	}
	return r.judgeHistories(stalls)
}

func (r *Run) judgePaths() {
	wrong := slices.DeleteFunc(r.paths.Stop(), func(err error) bool { return !r.scenario.NoFailures && !errors.Is(err, load.ErrUnanswered) })
	if len(wrong) > 0 {
		r.broken("%d long calls failed; the first: %v", len(wrong), wrong[0])
	}
}

// judgeHistories checks the churn's histories, and saves the wrong ones.
func (r *Run) judgeHistories(stalls []stall) error {
	var err error
	troubles := r.loadState.Troubles()
	for _, s := range stalls {
		for _, replica := range r.lab.Replicas { // During a stall, any replica may have considered any other replica lost.
			troubles = append(troubles, history.Op{Kind: history.Trouble, Replica: replica.Name, Start: int64(s.from), End: int64(s.to)})
		}
	}
	for i, h := range r.churn.Histories() {
		ops := slices.Concat(h.Ops, troubles)
		if h.Sides != nil { // Each side of a split is checked as a healthy cluster of its own, so the troubles are left out.
			ops = h.Ops
		}
		if !r.scenario.AllSides {
			ops = withoutMinority(ops)
		}
		v, fail := linearizable.Check(ops, linearizable.Options{Timeout: historyCheckTimeout, Sides: h.Sides, Dir: r.line.Dir})
		r.line.Histories += v.Procedures
		r.line.Operations += v.Operations
		r.line.Undecided += len(v.Undecided)
		if len(v.Wrong) == 0 && fail == nil {
			continue
		}
		for _, w := range v.Wrong {
			r.broken("%v", w)
		}
		err = errors.Join(err, fail, save(filepath.Join(r.line.Dir, fmt.Sprintf("history-%d.jsonl", i+1)), ops))
	}
	return err
}

func save(path string, ops []history.Op) error {
	var recorder history.Recorder
	for _, op := range ops {
		recorder.Append(op)
	}
	return recorder.Save(path)
}
