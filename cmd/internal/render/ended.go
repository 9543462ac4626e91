package render

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// EndedCalls is the output of "calls --failed" and "calls --slow": recent calls, grouped by cause, URI and error.
type EndedCalls struct {
	// Items holds the call groups, sorted by view.EndedCalls.Sort. Omitted is the number of groups cut off by the limit.
	Items   []view.CallGroup `json:"items"`
	Omitted int              `json:"omitted,omitempty"`
	// Totals counts the calls of all realms by cause, since each router started.
	Totals map[view.Cause]uint64 `json:"totals"`
	Notes  []string              `json:"notes,omitempty"`

	now time.Time
}

// NewEndedCalls builds the list of failed or slow calls. failures maps each router that did not respond to its error.
func NewEndedCalls(ended *view.EndedCalls, omitted int, failures map[string]string, now time.Time) *EndedCalls {
	out := &EndedCalls{Items: ended.Groups, Omitted: omitted, Totals: ended.Totals, now: now}
	for _, router := range slices.SortedFunc(maps.Keys(failures), routers.CompareNames) {
		out.Notes = append(out.Notes, fmt.Sprintf("The calls of callers at %s are missing: %s.", router, failures[router]))
	}
	return out
}

// Write prints a table with one row for each group of calls, showing the group's latest call.
func (e *EndedCalls) Write(w io.Writer) error {
	var rows [][]string
	var notes []string
	for i := range e.Items {
		group := &e.Items[i]
		var call view.EndedCall
		if len(group.Latest) > 0 {
			call = group.Latest[0]
		}
		ran := ""
		if call.RanSeconds > 0 {
			ran = millis(new(1000 * call.RanSeconds))
		}
		rows = append(rows, []string{
			ago(e.now, group.Last), fmt.Sprint(group.Count), string(group.Cause), group.Realm, group.URI, group.Error,
			call.Caller, call.Instance, millis(new(1000 * call.WaitedSeconds)), ran, call.TraceID,
		})
		if hint := group.Hint(); hint != "" {
			notes = append(notes, group.URI+": "+hint)
		}
	}
	if len(rows) == 0 {
		fmt.Fprintln(w, "No such calls in the last hour.")
	} else if err := table(w, []string{"LAST", "COUNT", "CAUSE", "REALM", "PROCEDURE", "ERROR", "CALLER", "INSTANCE", "WAITED", "RAN", "TRACE"}, rows); err != nil {
		return err
	}
	if e.Omitted > 0 {
		fmt.Fprintf(w, "and %s\n", plural(e.Omitted, "further group"))
	}
	for i, note := range append(notes, e.Notes...) {
		if i == 0 {
			fmt.Fprintln(w)
		}
		fmt.Fprint(w, wrapped("", note))
	}
	return nil
}
