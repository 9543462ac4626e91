package servicetest

import "slices"

// judgeStall checks a call that has waited for finishWithin although nothing has failed. The only cause may be a handler
// that calls another service; see Stats.Stalls. A handler's call to its own service must never hold up a handover.
func (w *World) judgeStall(stalled *call) {
	explained := w.waitedAcross
	for c := range w.open {
		explained = explained || w.waitsAcrossServices(c)
	}
	if !explained {
		w.driver.Failf("(stalled call) %v has waited for finishWithin although nothing has failed", stalled)
		return
	}
	w.driver.Logf("%v has stalled", stalled)
	w.Stats.Stalls = 1
}

// waitsAcrossServices reports whether a handler has waited for a call for half of finishWithin, and a declaration so far
// has put the two procedures into different elections.
func (w *World) waitsAcrossServices(c *call) bool {
	now := w.driver.Now()
	if c.parent == "" || c.parent == c.uri || now-c.sent < finishWithin/2 {
		return false
	}
	separates := func(d declaration) bool {
		home := d.homes[slices.Index(procedures, c.uri)]
		return home == wampProcedure || home != d.homes[slices.Index(procedures, c.parent)]
	}
	return separates(w.scenario.first) || slices.ContainsFunc(w.scenario.steps, func(s step) bool {
		return s.action == edit && s.at <= now && separates(s.edited)
	})
}
