package report

import (
	"log/slog"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/incidents"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/base/loglimit"
)

const (
	// logDelay is how long after a change its incident is logged, so that the line has what belongs together.
	logDelay = time.Second
	// overAfter is the time after its last change in which an incident can still grow.
	overAfter = aftermath + view.SeriesStep
	// maxLoggedSummary is how many bytes of a summary are logged. Clients choose the names in it.
	maxLoggedSummary = 1024
)

// incidentLog writes the incidents of a router's own history to its log. Each gets a line when it begins. One that has
// become a failure, or a failure with a further take-over, gets another at once. One whose summary has changed gets another
// when it is over.
type incidentLog struct {
	logger *slog.Logger
	limit  loglimit.Limit
	// version is that of the history when it was last read.
	version uint64
	// lines has what was logged of each incident. Those that ended before settled are not looked at again.
	lines   map[incidentKey]loggedLine
	settled time.Time
	// due is when the next incident is over, or zero.
	due time.Time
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
	// takeOver is the time of the latest take-over of a failure, in Unix nanoseconds, or 0.
	takeOver int64
}

func lineFor(incident *incidents.Incident) loggedLine {
	line := loggedLine{severity: incident.Severity, summary: incident.LocalSummary()}
	for i := range incident.Events {
		e := &incident.Events[i]
		if incident.Severity == incidents.Failure && (e.Kind == incidents.Moved || e.Kind == incidents.LeaseMoved) {
			line.takeOver = e.At.UnixNano()
		}
	}
	return line
}

// logIncidents logs the incidents that are new or over. With final, all are over.
func (r *Recorder) logIncidents(final bool) {
	l := &r.incidentLog
	now := time.Now()
	r.mu.Lock()
	version := r.changes
	r.mu.Unlock()
	if version == l.version && (l.due.IsZero() || now.Before(l.due) && !final) {
		return
	}
	l.version = version
	l.due = time.Time{}
	history := r.HistoryOf(r.reporter, nil)
	history.Inherited = nil
	all := incidents.Merge([]*incidents.History{history})
	lines := map[incidentKey]loggedLine{}
	for i := len(all) - 1; i >= 0; i-- {
		incident := &all[i]
		line, known := l.lineOf(incident)
		if !known && incident.Ended.Before(l.settled) {
			continue
		}
		over := final || now.Sub(incident.Ended) >= overAfter
		current := lineFor(incident)
		if !known || current.severity != line.severity || current.takeOver != line.takeOver || over && current != line {
			line = current
			l.write(incident)
		}
		lines[keyOfEvent(&incident.Events[0])] = line
		if due := incident.Ended.Add(overAfter); !over && (l.due.IsZero() || due.Before(l.due)) {
			l.due = due
		}
	}
	l.lines = lines
	l.settled = now.Add(-longWindow)
}

// lineOf returns what was logged of an incident. An earlier event may have joined it since.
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
