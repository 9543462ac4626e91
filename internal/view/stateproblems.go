package view

import (
	"fmt"

	"github.com/wamp-operator/wamp-operator/internal/phrase"
)

// StateFailure is a way in which while_active can fail.
type StateFailure uint8

// The values of StateFailure.
const (
	LoadFailure StateFailure = iota
	SaveFailure
	OverdueSave
	MissedEvents
)

// StateProblem returns the problem that an instance has failed to load or to save its state.
func StateProblem(subject Subject, kind StateFailure, failures *FailureSeries) Problem {
	p := Problem{Reason: StateFails, Subject: subject, Since: failures.First, Last: failures.Last}
	times := phrase.Count(failures.Count, "time")
	switch kind {
	case LoadFailure:
		p.Summary = "an instance cannot load its state"
		p.Text = fmt.Sprintf("The load of while_active has failed %s, last at %s. The log of that instance has the error.", times, failures.Instance)
	case SaveFailure:
		p.Summary = "an instance has not saved its state"
		p.Text = fmt.Sprintf("The save of while_active has failed %s, last at %s. The log of that instance has the error.", times, failures.Instance)
	case OverdueSave:
		p.Summary = "an instance has not saved its state in time"
		p.Text = fmt.Sprintf("The save of while_active has outlasted failover.finishWithin %s, last at %s. Raise that limit, or save less.", times, failures.Instance)
	case MissedEvents:
		p.Summary = "an instance has not handled its events in time"
		p.Text = fmt.Sprintf("A handover has not waited for earlier events %s, last at %s, so the state of while_active may lack or repeat them. "+
			"The log of that instance has the cause. For a slow handler, raise failover.finishWithin.", times, failures.Instance)
	}
	return p
}
