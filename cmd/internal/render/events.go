package render

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/internal/phrase"
	"github.com/wamp-operator/wamp-operator/internal/rules/services"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/internal/view/incidents"
)

// Events is the output of the "events" command: a cluster's incidents, such as failovers and router restarts.
type Events struct {
	// Since is the start of the recorded history: the time at which the longest-running router began to record.
	Since time.Time `json:"since,omitzero"`
	// Items are the incidents, the oldest first.
	Items []incidents.Incident `json:"items"`
	Notes []string             `json:"notes,omitempty"`

	details bool
	now     time.Time
}

// EventFilter selects the incidents that the "events" command lists, and the level of detail.
type EventFilter struct {
	// Name selects the incidents of one service, procedure, instance or router, and Realm those of one realm. An empty value
	// does not filter.
	Name, Realm string
	// Within excludes incidents that ended longer ago than this duration. 0 means no limit.
	Within time.Duration
	// Details is true if the individual events of each incident are printed too.
	Details bool
}

func (f *EventFilter) selects(incident *incidents.Incident, now time.Time) bool {
	if f.Within > 0 && now.Sub(incident.Ended) > f.Within {
		return false
	}
	inRealm := func(s view.Subject) bool { return s.Realm == f.Realm }
	if f.Realm != "" && len(incident.Subjects) > 0 && !slices.ContainsFunc(incident.Subjects, inRealm) {
		return false
	}
	named := func(s view.Subject) bool { return s.URI == f.Name || namesService(s.Service, f.Name) }
	involved := func(e incidents.Event) bool { return e.Router == f.Name || e.Instance == f.Name || e.From == f.Name }
	return f.Name == "" || slices.ContainsFunc(incident.Subjects, named) || slices.ContainsFunc(incident.Events, involved)
}

// NewEvents merges the routers' histories into one list of incidents. failures maps each router that did not respond to its
// error.
func NewEvents(answers map[string]*incidents.History, failures map[string]string, filter EventFilter, now time.Time) *Events {
	histories := slices.Collect(maps.Values(answers))
	out := &Events{Since: incidents.RecordingStart(histories), Items: []incidents.Incident{}, details: filter.Details, now: now}
	for _, incident := range slices.Backward(incidents.Merge(histories)) {
		if filter.selects(&incident, now) {
			out.Items = append(out.Items, incident)
		}
	}
	for _, router := range slices.SortedFunc(maps.Keys(failures), routers.CompareNames) {
		out.Notes = append(out.Notes, fmt.Sprintf("What the callers at %s noticed is missing: %s.", router, failures[router]))
	}
	return out
}

// ReferToServices adds a note that points to the WampService if filter.Name is the URI of one of its procedures. Routers
// record incidents for a service as a whole, so filtering by such a URI finds nothing.
func (e *Events) ReferToServices(declared []v1alpha1.WampService, filter EventFilter) {
	for i := range declared {
		service := declared[i].DeepCopy()
		if namesService(service.ID(), filter.Name) || filter.Realm != "" && filter.Realm != service.Spec.Realm {
			continue
		}
		service.Default()
		index := services.NewIndex([]*v1alpha1.WampService{service}, nil)
		if found, _ := index.Lookup(service.Spec.Realm, v1alpha1.MatchExact, filter.Name); found != nil {
			e.Notes = append(e.Notes, fmt.Sprintf("%s belongs to WampService %s. Use that name to list its events.", filter.Name, service.ID()))
		}
	}
}

// Write prints the incidents as a table.
func (e *Events) Write(w io.Writer) error {
	var rows [][]string
	for i := range e.Items {
		incident := &e.Items[i]
		rows = append(rows, []string{incident.Began.Local().Format(time.DateTime), ago(e.now, incident.Began), string(incident.Severity), incident.Summary})
		if e.details {
			rows = append(rows, detailRows(incident)...)
		}
	}
	switch {
	case len(rows) > 0:
		if err := table(w, []string{"TIME", "AGE", "SEVERITY", "INCIDENT"}, rows); err != nil {
			return err
		}
	case e.Since.IsZero():
		fmt.Fprintln(w, "No router has begun to record.")
	default:
		fmt.Fprintf(w, "No events. The routers have recorded for %s.\n", ago(e.now, e.Since))
	}
	for i, note := range e.Notes {
		if i == 0 {
			fmt.Fprintln(w)
		}
		fmt.Fprint(w, wrapped("", note))
	}
	return nil
}

func detailRows(incident *incidents.Incident) [][]string {
	var rows [][]string
	for i := range incident.Events {
		if incident.Omitted > 0 && i == len(incident.Events)/2 {
			rows = append(rows, []string{" ", " ", " ", fmt.Sprintf("  (%s left out)", phrase.Count(incident.Omitted, "event"))})
		}
		event := &incident.Events[i]
		rows = append(rows, []string{event.At.Local().Format("           15:04:05"), " ", " ", "  " + event.Text})
	}
	return rows
}
