package report

import (
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
)

// retainedLosses returns, for each served realm, the retained events that the router has recently dropped for lack of room.
func (f *ProblemFinder) retainedLosses() []view.RetainedLoss {
	var recent []view.RetainedLoss
	for realm := range f.reporter.realms.All {
		for _, l := range realm.Broker.RetainedLosses() {
			if realm.Access.Load() != nil && time.Since(l.Last) <= view.RetainedLossShownFor {
				recent = append(recent, l)
			}
		}
	}
	return view.MergeRetainedLosses(recent)
}
