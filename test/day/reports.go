package day

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/test/internal/diagnosis"
)

// reportDelayLimit is how soon `wamp status`, `wamp events` and the web UI must reflect what the clients have observed.
const reportDelayLimit = 15 * time.Second

// problem is an entry in `wamp status` or in the web UI. The web UI sets Title instead of Reason and Summary.
type problem struct {
	Reason, Service, Summary, Title, Text string
	// Last is the time of the latest failure. A problem stays listed for some minutes after its last failure.
	Last time.Time
}

func (p problem) String() string {
	return strings.Join([]string{p.Reason, p.Summary, p.Title, p.Text}, " ")
}

// incident is an entry in `wamp events` or in the web UI's history.
type incident struct {
	Began, Ended      time.Time
	Severity, Summary string
	Callers           struct{ Failed int }
}

// reports is a snapshot of what `wamp status`, `wamp events` and the web UI show.
type reports struct {
	// at is the journal's time at which the snapshot was complete.
	at time.Duration
	// checkFails reports that `wamp status --check` exits with an error.
	checkFails bool
	status     struct {
		Problems, Notices []problem
		Findings          []string
	}
	// blame holds the status's statements about routers and links.
	blame  diagnosis.Status
	events struct{ Items []incident }
	page   pageData
}

func (d *driver) readReports(p *page) (*reports, error) {
	r := &reports{page: p.data()}
	status, err := d.wamp("status", "--check", "-o", "json")
	r.checkFails = err != nil
	if invalid := json.Unmarshal([]byte(status), &r.status); invalid != nil {
		return nil, errors.Join(err, invalid)
	}
	r.blame, err = diagnosis.Parse(status, nil)
	if err != nil {
		return nil, err
	}
	events, err := d.wamp("events", "-o", "json")
	if err != nil {
		return nil, err
	}
	r.at = d.journal.now()
	if r.page.Cluster == nil || r.page.History == nil {
		return nil, errors.New("the page has not loaded")
	}
	return r, json.Unmarshal([]byte(events), &r.events)
}

// expectReports adds a violation unless check accepts the reports in time. It returns the last reports, or nil.
func (d *driver) expectReports(check func(*reports) error) *reports {
	if !d.Reports {
		return nil
	}
	limit := patience
	if d.Timed {
		limit = reportDelayLimit
	}
	deadline := time.Now().Add(limit)
	p, err := d.openPage()
	if err != nil {
		d.row.violatef("%v", err)
		return nil
	}
	defer p.close()
	for {
		late := time.Now().After(deadline)
		r, err := d.readReports(p)
		if err == nil {
			err = check(r)
		}
		if err == nil {
			return r
		}
		if late {
			d.row.violatef("after %v, %v", limit, err)
			d.journal.notef("the reports are %+v", r)
			return r
		}
		d.sleep(time.Second)
	}
}

// expectProblem checks that `wamp status --check` fails, and that the status and the web UI each list a problem that
// contains all the words.
func (d *driver) expectProblem(words ...string) {
	d.expectReports(func(r *reports) error {
		if !r.checkFails {
			return fmt.Errorf("status --check passes, and should name %q", words)
		}
		return errors.Join(checkMentions("status", r.status.Problems, words), checkMentions("the page", r.page.Cluster.Problems, words))
	})
}

// expectNotice checks that `wamp status` and the web UI each list a notice that contains all the words.
func (d *driver) expectNotice(words ...string) {
	d.expectReports(func(r *reports) error {
		return errors.Join(checkMentions("status", r.status.Notices, words), checkMentions("the page", r.page.Cluster.Notices, words))
	})
}

// expectFailure checks that `wamp events` and the web UI each list a failure in the current step that contains all the words.
func (d *driver) expectFailure(words ...string) {
	began := d.journal.epoch.Add(d.checkedUntil)
	failures := func(all []incident) []problem {
		var found []problem
		for _, i := range all {
			if i.Severity == "failure" && i.Ended.After(began) {
				found = append(found, problem{Summary: i.Summary})
			}
		}
		return found
	}
	d.expectReports(func(r *reports) error {
		return errors.Join(checkMentions("events", failures(r.events.Items), words), checkMentions("the page's events", failures(r.page.History.Incidents), words))
	})
}

func checkMentions(source string, problems []problem, words []string) error {
	for _, p := range problems {
		if !slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(p.String(), word) }) {
			return nil
		}
	}
	return fmt.Errorf("%s does not name %q, only %q", source, words, problems)
}

// expectLogged expects that a router logs an incident in the current step, with all the words.
func (d *driver) expectLogged(words ...string) {
	d.expectReports(func(*reports) error {
		lines, err := d.routers.loggedIncidents(d.journal.epoch.Add(d.checkedUntil))
		return errors.Join(err, checkMentions("the routers' log", lines, words))
	})
}

// expectHistoryKept runs action, and checks that `wamp events` still lists each earlier incident with its failed calls.
func (d *driver) expectHistoryKept(action func()) {
	before := d.expectReports(func(*reports) error { return nil })
	action()
	if before == nil {
		return
	}
	d.expectReports(func(r *reports) error {
		for _, known := range before.events.Items {
			kept := func(i incident) bool { return i.Began.Equal(known.Began) && i.Callers.Failed >= known.Callers.Failed }
			if !slices.ContainsFunc(r.events.Items, kept) {
				return fmt.Errorf("events has lost the incident %q", known.Summary)
			}
		}
		return nil
	})
}

// compareReports compares the reports after a step with what the clients have seen.
func (d *driver) compareReports(v *stepChecker) {
	lostRouter := slices.ContainsFunc(d.exceptions.faults, func(f *fault) bool { return f.router && f.during.Overlaps(v.step) })
	r := d.expectReports(func(r *reports) error {
		err := r.checkPage()
		if v.row.Failed == 0 && !d.exceptions.overlapsFault(v.step) {
			err = errors.Join(err, r.checkNoAlarmSince(d.journal.epoch.Add(v.step.From), d.withoutStandby()))
		}
		if !lostRouter {
			err = errors.Join(err, d.checkCount(r, v.step.To))
		}
		return err
	})
	// Keep the old baseline while a procedure is absent, because its calls keep failing and the routers' count always lags.
	absent := slices.ContainsFunc(d.exceptions.absences, func(a *absence) bool { return a.during.To > v.step.To })
	if r != nil && !absent {
		d.setTally(r, !lostRouter)
	}
}

// checkPage checks that the web UI agrees with `wamp status` and `wamp events`.
func (r *reports) checkPage() error {
	if shown := r.page.Cluster.Problems; r.checkFails != (len(shown) > 0) {
		return fmt.Errorf("status --check fails: %t, with %q and %q; the page has %q", r.checkFails, r.status.Problems, r.status.Findings, shown)
	}
	if page, events := len(r.page.History.Incidents), len(r.events.Items); page != events {
		return fmt.Errorf("the page has %d incidents, and events has %d", page, events)
	}
	return nil
}

// checkNoAlarmSince checks that nothing after a time is reported as a failure. Problems may remain of earlier failures.
// The services in withoutStandby must be reported as such, and no others.
func (r *reports) checkNoAlarmSince(began time.Time, withoutStandby []string) error {
	if r.checkFails && len(r.status.Problems) == 0 {
		return fmt.Errorf("status --check fails after a clean step: %q", r.status.Findings)
	}
	var reported []string
	for _, p := range r.status.Problems {
		switch {
		case p.Reason == "StandbyMissing":
			reported = append(reported, p.Service)
		case p.Last.IsZero() || p.Last.After(began):
			return fmt.Errorf("status has a problem after a clean step: %v", p)
		}
	}
	if !slices.Equal(reported, withoutStandby) {
		return fmt.Errorf("wamp status reports StandbyMissing for %q, want %q", reported, withoutStandby)
	}
	for _, i := range r.events.Items {
		if i.Severity == "failure" && i.Began.After(began) {
			return fmt.Errorf("events has a failure in a clean step: %s", i.Summary)
		}
	}
	return r.blame.CheckHealthySince(began)
}
