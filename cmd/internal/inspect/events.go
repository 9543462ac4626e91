package inspect

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/cmd/internal/render"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
)

// Events holds the flags of the "events" command.
type Events struct {
	output Output
	filter render.EventFilter
}

// Describe adds the help and the flags to cmd.
func (e *Events) Describe(cmd *cobra.Command) {
	cmd.Short = "List what has happened to routers and services, a line for each incident"
	cmd.Long = `Lists lost and restarted routers, take-overs, outages, problems, changes of manifests, and
instances that came and went, the oldest first.
Changes that belong together are one line, with what callers noticed. NAME selects the
incidents of a service, a declared procedure, an instance or a router.

Each router keeps the latest changes of the whole cluster in memory, and passes them on when it
stops. Procedures that are not declared are not recorded.`
	cmd.Flags().DurationVar(&e.filter.Within, "since", 0, "list only incidents of this last period, such as 15m")
	cmd.Flags().BoolVar(&e.filter.Details, "details", false, "list the single changes of each incident")
	e.output.Flag(cmd)
}

// Print fetches the routers' histories and prints the incidents in them. realm and name filter the incidents, unless they
// are empty.
func (e *Events) Print(cmd *cobra.Command, readers routers.Readers, realm, name string, now time.Time) error {
	if e.filter.Within < 0 {
		return fmt.Errorf("--since %v: write a duration above 0", e.filter.Within)
	}
	answers, failures := readers.Histories(cmd.Context())
	if len(answers) == 0 && len(failures) > 0 {
		first := slices.MinFunc(slices.Collect(maps.Keys(failures)), routers.CompareNames)
		return fmt.Errorf("no router reports its history; %s: %s", first, failures[first])
	}
	e.filter.Realm = realm
	e.filter.Name = name
	events := render.NewEvents(answers, failures, e.filter, now)
	if name != "" && len(events.Items) == 0 {
		answering := maps.Clone(readers)
		maps.DeleteFunc(answering, func(router string, _ *routers.Reader) bool { return answers[router] == nil })
		var served routers.Cluster
		answering.ReadDeclarations(cmd.Context(), &served)
		events.ReferToServices(served.Services, e.filter)
	}
	return e.output.Print(cmd.OutOrStdout(), events)
}
