package render

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/internal/phrase"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// EndedCalls is the output of "calls --failed" and "calls --slow": recent calls, grouped by cause, URI and error.
type EndedCalls struct {
	// Items holds the call groups, sorted by view.EndedCalls.Sort. Omitted is the number of groups cut off by the limit.
	Items   []view.CallGroup `json:"items"`
	Omitted int              `json:"omitted,omitempty"`
	// Totals counts the calls of all realms by cause, since each router started.
	Totals map[view.Cause]uint64 `json:"totals"`
	// Since is the time from which no call is missing in the list. It is zero if the routers do not report it.
	Since time.Time `json:"since,omitzero"`
	Notes []string  `json:"notes,omitempty"`

	now time.Time
	// whole is true if the list covers all of view.EndedCallsKeptFor.
	whole bool
}

// NewEndedCalls builds the list of failed or slow calls, or of both. failures maps each router that did not respond to its
// error.
func NewEndedCalls(ended *view.EndedCalls, failed, slow bool, omitted int, failures map[string]string, now time.Time) *EndedCalls {
	out := &EndedCalls{Items: ended.Groups, Omitted: omitted, Totals: ended.Totals, now: now}
	out.Since, out.whole = ended.CompleteSince(failed, slow, now)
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
		waited, ran := callTimes(&call)
		rows = append(rows, []string{
			ago(e.now, group.Last), fmt.Sprint(group.Count), string(group.Cause), group.Realm, group.URI, group.Error,
			call.Caller, call.Instance, waited, ran, call.TraceID,
		})
		if hint := group.Hint(); hint != "" {
			notes = append(notes, group.URI+": "+hint)
		}
	}
	if len(rows) == 0 {
		fmt.Fprintln(w, e.emptyText())
	} else if err := table(w, []string{"LAST", "COUNT", "CAUSE", "REALM", "PROCEDURE", "ERROR", "CALLER", "INSTANCE", "WAITED", "RAN", "TRACE"}, rows); err != nil {
		return err
	}
	if len(rows) > 0 && !e.whole {
		notes = append(notes, "Calls that ended more than "+ago(e.now, e.Since)+" ago may be missing.")
	}
	if e.Omitted > 0 {
		fmt.Fprintf(w, "and %s\n", phrase.Count(e.Omitted, "further group"))
	}
	for i, note := range append(notes, e.Notes...) {
		if i == 0 {
			fmt.Fprintln(w)
		}
		fmt.Fprint(w, wrapped("", note))
	}
	return nil
}

// emptyText returns the text in place of an empty list. It claims no longer period than the routers have recorded.
func (e *EndedCalls) emptyText() string {
	if e.whole {
		return "No such calls in the last hour."
	}
	return "No such calls in the last " + ago(e.now, e.Since) + ". Earlier calls may be missing."
}

// callTimes returns the cells WAITED and RAN of a call.
func callTimes(call *view.EndedCall) (waited, ran string) {
	if call.TookSeconds > 0 {
		return "?", "?"
	}
	if call.RanSeconds > 0 {
		ran = millis(new(1000 * call.RanSeconds))
	}
	return millis(new(1000 * call.WaitedSeconds)), ran
}
