package inspect

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/cmd/internal/clientcmd"
	"github.com/wamp-operator/wamp-operator/cmd/internal/render"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// CalleesHelp is the help text of the "callees" command.
const CalleesHelp = `Lists the callees of a procedure in the order in which the routers use them, and the problems
of the procedure. With the name of a WampService it lists the instances.

  AUTHID      the authid of the callee
  REGISTERED  the approximate time since the registration
  CALLS       active (receives all calls), standby (takes over), next (receives the next
              call of a rotation without traffic), in turn, any (random), drained, ejected,
              unreachable (it is frozen, or its host is silent), away (its place is kept while it
              reconnects), waiting (becomes active when the lease of the previous instance ends),
              serving (shares the calls), or incomplete (lacks procedures of the active instance).
              With a selection it is by key, when least busy, or callers at ROUTER
  INSTANCE    the instance of the callee, else its address

With traffic, a second table has the calls, errors and latency of each entry since it was declared.
A warning names each entry that applies to no callee.

The realm and the kind of match can be omitted if only one procedure matches.`

// Pattern is the value of the flag --pattern: exact, prefix, wildcard or empty.
type Pattern string

// Flag adds --pattern to cmd.
func (p *Pattern) Flag(cmd *cobra.Command) {
	cmd.Flags().StringVar((*string)(p), "pattern", "", "how the URI is matched: exact, prefix or wildcard")
	clientcmd.CompleteFlag(cmd, "pattern", "exact", "prefix", "wildcard")
}

// Match validates --pattern and returns it as a match policy. An empty result selects any policy.
func (p *Pattern) Match() (v1alpha1.MatchPolicy, error) {
	switch match := v1alpha1.MatchPolicy(*p); match {
	case "", v1alpha1.MatchExact, v1alpha1.MatchPrefix, v1alpha1.MatchWildcard:
		return match, nil
	}
	return "", fmt.Errorf("--pattern %q: write exact, prefix or wildcard", string(*p))
}

// Callees fetches the callees of the procedure whose URI is name, or else the instances of the WampService called name. An
// empty realm or match selects any.
func Callees(ctx context.Context, c *routers.Cluster, readers routers.Readers, realm, name string, match v1alpha1.MatchPolicy, now time.Time) (*render.Callees, error) {
	readers.Find(ctx, c, name)
	key, notFound := render.FindProcedure(c, realm, name, match)
	if notFound == nil {
		return calleesOf(ctx, c, readers, key, now), nil
	}
	instances, err := render.NewInstances(c, realm, name, now)
	if err != nil {
		return nil, err
	}
	if instances == nil {
		return nil, notFound
	}
	addAuthRoles(ctx, c, readers, instances)
	return instances, nil
}

// addAuthRoles fills in the authrole of a service's instances. Routers report roles only with the callees of a procedure, so
// it queries one procedure of each instance whose role is still unknown. Usually the first response covers all instances.
func addAuthRoles(ctx context.Context, c *routers.Cluster, readers routers.Readers, instances *render.Callees) {
	procedures := map[uint64]view.ProcedureKey{} // maps a session ID to one of its procedures
	for key, procedure := range c.Registered() {
		for _, callee := range procedure.Callees {
			procedures[callee.Session] = key
		}
	}
	roles := map[uint64]string{}
	asked := map[view.ProcedureKey]bool{}
	for i := range instances.Items {
		instance := &instances.Items[i]
		key, found := procedures[instance.Session]
		if found && !asked[key] && roles[instance.Session] == "" {
			asked[key] = true
			for id, session := range render.CalleeSessions(readers.Callees(ctx, c, key)) {
				roles[id] = session.AuthRole
			}
		}
		instance.AuthRole = roles[instance.Session]
	}
}

func calleesOf(ctx context.Context, c *routers.Cluster, readers routers.Readers, key view.ProcedureKey, now time.Time) *render.Callees {
	callees := render.NewCallees(c, key, readers.Callees(ctx, c, key), now)
	if shares := render.TrafficOf(c, key); len(shares) > 0 {
		figures, failures := readers.CallStats(ctx, &key)
		callees.Traffic = render.NewTraffic(shares, figures)
		for _, router := range slices.Sorted(maps.Keys(failures)) {
			callees.Notes = append(callees.Notes, fmt.Sprintf("The calls at %s are missing: %s.", router, failures[router]))
		}
	}
	return callees
}
