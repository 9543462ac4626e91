package render

import (
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/internal/phrase"
)

// Calls is the output of the "calls" command: the running and waiting calls, oldest first.
type Calls struct {
	Items []routers.OpenCall `json:"items"`
	// Omitted is the number of newer calls that were cut off by the limit.
	Omitted int      `json:"omitted,omitempty"`
	Notes   []string `json:"notes,omitempty"`
}

// NewCalls builds the list of open calls. failures maps each router that did not respond to its error.
func NewCalls(calls []routers.OpenCall, omitted int, failures map[string]string) *Calls {
	out := &Calls{Items: append([]routers.OpenCall{}, calls...), Omitted: omitted}
	for _, router := range slices.Sorted(maps.Keys(failures)) {
		out.Notes = append(out.Notes, fmt.Sprintf("The calls of callers at %s are missing, and those at its callees are shown as waiting: %s.", router, failures[router]))
	}
	return out
}

// Write prints the calls as a table.
func (c *Calls) Write(w io.Writer) error {
	var rows [][]string
	for _, call := range c.Items {
		state := "waiting"
		if call.Running {
			state = "running"
		}
		rows = append(rows, []string{millis(new(1000 * call.AgeSeconds)), state, call.Realm, call.Procedure, call.Caller, call.Router, call.Instance, call.CalleeRouter})
	}
	if err := table(w, []string{"AGE", "STATE", "REALM", "PROCEDURE", "CALLER", "FROM", "INSTANCE", "AT"}, rows); err != nil {
		return err
	}
	if c.Omitted > 0 {
		fmt.Fprintf(w, "and %s\n", phrase.Count(c.Omitted, "younger call"))
	}
	for _, note := range c.Notes {
		fmt.Fprint(w, wrapped("", note))
	}
	return nil
}
