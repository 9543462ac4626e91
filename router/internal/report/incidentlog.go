package report

import (
	"log/slog"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/loglimit"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/internal/view/incidents"
)

const (
	// logDelay is how long after a change its incident is logged, so that related changes appear in the same log line.
	logDelay = time.Second
	// incidentQuietPeriod is the time after an incident's last change at which the incident is considered over.
	incidentQuietPeriod = attributionWindowAfter + view.SeriesStep
	// maxLoggedSummary is how many bytes of an incident's summary are logged. The limit is needed because clients choose the
	// names in a summary.
	maxLoggedSummary = 1024
)

// incidentLog writes the incidents of a router's own history to its log. An incident is logged when it begins. It is logged
// again at once if its severity changes, or if it is a failure and has a further take-over. It is also logged when it is
// over, if its summary has changed.
type incidentLog struct {
	logger *slog.Logger
	limit  loglimit.Limit
	// version is the history's change counter at the time when the history was last searched for incidents to log.
	version uint64
	// lines maps each incident to the line that was last logged for it. An incident that was never logged is skipped if it
	// ended before ignoreBefore.
	lines        map[incidentKey]loggedLine
	ignoreBefore time.Time
	// nextIncidentEnd is the earliest time at which an ongoing incident will be over, or zero if none is ongoing.
	nextIncidentEnd time.Time
}

// incidentKey identifies an incident by one of its events.
type incidentKey struct {
	at      int64
	kind    incidents.Kind
	subject view.Subject
	id      string
}

type loggedLine struct {
	severity incidents.Severity
	summary  string
	// takeOver is the time of the incident's latest take-over, in Unix nanoseconds. It is 0 if there was none, or if the
	// severity is not Failure.
	takeOver int64
}

func lineFor(incident *incidents.Incident) loggedLine {
	line := loggedLine{severity: incident.Severity, summary: incident.LocalSummary()}
	for i := range incident.Events {
		e := &incident.Events[i]
		if incident.Severity == incidents.Failure && (e.Kind == incidents.ActiveInstanceChanged || e.Kind == incidents.LeaseMoved) {
			line.takeOver = e.At.UnixNano()
		}
	}
	return line
}

// logIncidents logs the incidents that are new or have changed. If final is true, it treats all incidents as over.
func (r *Recorder) logIncidents(final bool) {
	l := &r.incidentLog
	now := time.Now()
	r.mu.Lock()
	version := r.logVersion
	r.mu.Unlock()
	if version == l.version && (l.nextIncidentEnd.IsZero() || now.Before(l.nextIncidentEnd) && !final) {
		return
	}
	l.version = version
	l.nextIncidentEnd = time.Time{}
	history := r.HistoryOf(r.reporter, nil)
	history.Inherited = nil
	all := incidents.Merge([]*incidents.History{history})
	lines := map[incidentKey]loggedLine{}
	for i := len(all) - 1; i >= 0; i-- {
		incident := &all[i]
		line, known := l.lineOf(incident)
		if !known && incident.Ended.Before(l.ignoreBefore) {
			continue
		}
		over := final || now.Sub(incident.Ended) >= incidentQuietPeriod
		current := lineFor(incident)
		if !known || current.severity != line.severity || current.takeOver != line.takeOver || over && current != line {
			line = current
			l.write(incident)
		}
		lines[keyOfEvent(&incident.Events[0])] = line
		if due := incident.Ended.Add(incidentQuietPeriod); !over && (l.nextIncidentEnd.IsZero() || due.Before(l.nextIncidentEnd)) {
			l.nextIncidentEnd = due
		}
	}
	l.lines = lines
	l.ignoreBefore = now.Add(-longWindow)
}

// lineOf returns the line that was last logged for incident, and reports whether there is one. Lines are stored under an
// incident's first event. An earlier event may have been added to the incident since, so lineOf tries all of its events.
func (l *incidentLog) lineOf(incident *incidents.Incident) (loggedLine, bool) {
	for i := range incident.Events {
		line, known := l.lines[keyOfEvent(&incident.Events[i])]
		if known {
			return line, true
		}
	}
	return loggedLine{}, false
}

func keyOfEvent(e *incidents.Event) incidentKey {
	return incidentKey{e.At.UnixNano(), e.Kind, e.Subject, e.ID}
}

func (l *incidentLog) write(incident *incidents.Incident) {
	level := slog.LevelInfo
	if incident.Severity == incidents.Failure {
		level = slog.LevelWarn
	}
	summary := incident.LocalSummary()
	summary = summary[:min(len(summary), maxLoggedSummary)]
	l.limit.Log(l.logger, level, "incident", func() []any {
		return []any{"severity", string(incident.Severity), "summary", summary, "began", incident.Began}
	})
}
