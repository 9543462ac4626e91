package report

import (
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
)

// retainedLosses returns the recent losses of retained events in the realms that are served.
func (f *ProblemFinder) retainedLosses() []view.RetainedLoss {
	var recent []view.RetainedLoss
	for realm := range f.reporter.realms.All {
		for _, l := range realm.Broker.RetainedLosses() {
			if realm.Access.Load() != nil && time.Since(l.Last) <= view.RetainedLossFor {
				recent = append(recent, view.RetainedLoss{
					Realm: realm.Name, Testaments: l.Testaments, Events: l.Events, Last: l.Last, Topic: l.Topic, Cause: l.Cause,
				})
			}
		}
	}
	return view.MergeRetainedLosses(recent)
}
