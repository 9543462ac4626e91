package render

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/internal/phrase"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// Filter selects the procedures to list. The zero value selects all.
type Filter struct {
	Realm string
	// Text is a substring that the URI must contain.
	Text string
	// Problems is true if only procedures with a warning in Procedure.Notes are selected.
	Problems bool
}

// Procedures is the output of the "procedures" command: the procedures that are registered, declared or both.
type Procedures struct {
	Items []Procedure `json:"items"`
	// Notes holds warnings that the list may be incomplete or inconsistent.
	Notes []string `json:"notes,omitempty"`
}

// Procedure is one row of the "procedures" command. It combines the routers' reports with the procedure's declaration.
type Procedure struct {
	Realm string               `json:"realm"`
	URI   string               `json:"uri"`
	Match v1alpha1.MatchPolicy `json:"match"`
	// Policy is the invocation policy of the current registration, or the declared policy if there is no callee.
	Policy  v1alpha1.InvocationPolicy `json:"policy"`
	Callees int                       `json:"callees"`
	// Ejected is the number of callees that routers skip because of repeated failures.
	Ejected int `json:"ejected,omitempty"`
	// Active identifies the callee that gets the calls, as replica/session. It is "all" if the callees share the calls, and
	// "none" if there is no callee.
	Active string `json:"active"`
	// ActiveInstance is the instance name of the active callee, or authid@address if it has none.
	ActiveInstance string `json:"activeInstance,omitempty"`
	// Unreachable is the number of callees whose host or process does not respond.
	Unreachable int `json:"unreachable,omitempty"`
	// Routers lists the routers that the procedure's callees are connected to.
	Routers []RouterCalleeCount `json:"hosts,omitempty"`
	// Declared is the namespace/name of the WampProcedure that declares the procedure, if any.
	Declared string `json:"declared,omitempty"`
	// Service is the name of the WampService that the procedure belongs to. If it is set, Declared names the WampService
	// too.
	Service string `json:"service,omitempty"`
	// Notes holds short warnings about the procedure, such as "no callee" or "not declared".
	Notes []string `json:"notes,omitempty"`
}

// RouterCalleeCount is the number of a procedure's callees that are connected to one router.
type RouterCalleeCount struct {
	Replica string `json:"replica"`
	Callees int    `json:"callees"`
}

// NewProcedures lists the registered and declared procedures that pass filter, sorted by realm, URI and match policy.
func NewProcedures(c *routers.Cluster, filter Filter) *Procedures {
	registered, declared := c.Registered(), declarations(c)
	keys := map[view.ProcedureKey]struct{}{}
	for key := range registered {
		keys[key] = struct{}{}
	}
	for key := range declared {
		keys[key] = struct{}{}
	}
	out := &Procedures{Items: []Procedure{}}
	for key := range keys {
		p := newProcedure(key, registered[key], declared[key])
		if filter.matches(&p) {
			out.Items = append(out.Items, p)
		}
	}
	slices.SortFunc(out.Items, func(a, b Procedure) int {
		return cmp.Or(strings.Compare(a.Realm, b.Realm), strings.Compare(a.URI, b.URI), strings.Compare(string(a.Match), string(b.Match)))
	})
	for _, r := range newRouters(c) {
		if !r.Responded && r.Error != "" {
			out.Notes = append(out.Notes, fmt.Sprintf("%s did not respond (%s): its callees are shown as the other routers report them.", r.Pod, strings.TrimRight(r.Error, ".")))
		}
	}
	if !c.CalleeListsAgree() {
		out.Notes = append(out.Notes, "The callee lists of the routers differ: see kubectl wamp status "+c.Object.Name+".")
	}
	if c.IncompleteReason != "" {
		out.Notes = append(out.Notes, c.IncompleteReason+".")
	}
	return out
}

// declarations maps each declared procedure to its WampProcedure. Among duplicates it picks the accepted resource, or else
// the oldest. The procedures of a WampService get synthetic WampProcedures from serviceDeclarations.
func declarations(c *routers.Cluster) map[view.ProcedureKey]*v1alpha1.WampProcedure {
	out := map[view.ProcedureKey]*v1alpha1.WampProcedure{}
	for i := range c.Procedures {
		p := &c.Procedures[i]
		key := view.ProcedureKeyOf(p)
		if old := out[key]; old == nil || !accepted(old) && (accepted(p) || p.CreationTimestamp.Before(&old.CreationTimestamp)) {
			out[key] = p
		}
	}
	maps.Copy(out, serviceDeclarations(c, out))
	return out
}

func accepted(p *v1alpha1.WampProcedure) bool {
	return meta.IsStatusConditionTrue(p.Status.Conditions, v1alpha1.ConditionAccepted)
}

func newProcedure(key view.ProcedureKey, live view.Procedure, declared *v1alpha1.WampProcedure) Procedure {
	p := Procedure{Realm: key.Realm, URI: key.URI, Match: key.Match, Policy: live.Invoke, Callees: len(live.Callees), Ejected: live.Ejected(), Active: activeCallee(live)}
	for _, callee := range live.Callees {
		at := slices.IndexFunc(p.Routers, func(h RouterCalleeCount) bool { return h.Replica == callee.Replica })
		if at < 0 {
			p.Routers, at = append(p.Routers, RouterCalleeCount{Replica: callee.Replica}), len(p.Routers)
		}
		p.Routers[at].Callees++
	}
	slices.SortFunc(p.Routers, func(a, b RouterCalleeCount) int {
		return cmp.Or(len(a.Replica)-len(b.Replica), strings.Compare(a.Replica, b.Replica))
	})
	if c := live.Active(); c != nil {
		p.ActiveInstance = c.Name()
	}
	if p.Unreachable = live.Unreachable(); p.Unreachable > 0 {
		p.Notes = append(p.Notes, fmt.Sprintf("%d of %s unreachable", p.Unreachable, phrase.Count(p.Callees, "callee")))
	}
	if declared == nil {
		p.Notes = append(p.Notes, "not declared")
		return p
	}
	p.Declared = strings.TrimPrefix(declared.Namespace+"/"+declared.Name, "/")
	p.Service = declared.Status.Service
	policy := declared.Spec.Invoke
	if policy == "" {
		policy = v1alpha1.InvokeSingle
	}
	switch {
	case p.Callees == 0:
		p.Policy = policy
		if !view.NeedsNoCallee(&declared.Spec) && !isScaledToZero(declared.Status.Conditions) {
			p.Notes = append(p.Notes, "no callee")
		}
	case p.Policy != policy:
		p.Notes = append(p.Notes, "declared with policy "+string(policy))
	}
	if p.Ejected > 0 {
		p.Notes = append(p.Notes, p.ejectedNote())
	}
	kinds := []string{v1alpha1.ConditionAccepted, v1alpha1.ConditionProgrammed, v1alpha1.ConditionRedundant}
	if p.Callees == 0 {
		// Skip Redundant: it would only repeat that there is no callee.
		kinds = kinds[:2]
	}
	if note := unmetCondition(declared, kinds...); note != "" {
		p.Notes = append(p.Notes, note)
	}
	return p
}

// ejectedNote returns a note such as "1 of 3 callees ejected".
func (p *Procedure) ejectedNote() string {
	return fmt.Sprintf("%d of %s ejected", p.Ejected, phrase.Count(p.Callees, "callee"))
}

// unmetCondition describes the first condition among kinds that is not True, as "not Type (Reason)", or returns "". It
// ignores absent conditions and the reason ScaledToZero.
func unmetCondition(declared *v1alpha1.WampProcedure, kinds ...string) string {
	for _, kind := range kinds {
		condition := meta.FindStatusCondition(declared.Status.Conditions, kind)
		if condition != nil && condition.Status != metav1.ConditionTrue && condition.Reason != view.ScaledToZero {
			return "not " + kind + " (" + condition.Reason + ")"
		}
	}
	return ""
}

// activeCallee returns the callee that gets the calls, in the format of a WampProcedure's status: replica/session, "all" or
// "none".
func activeCallee(p view.Procedure) string {
	if len(p.Callees) == 0 {
		return "none"
	}
	if c := p.Active(); c != nil {
		return fmt.Sprintf("%s/%d", c.Replica, c.Session)
	}
	return "all"
}

func (f Filter) matches(p *Procedure) bool {
	return (f.Realm == "" || p.Realm == f.Realm) && strings.Contains(p.URI, f.Text) && (!f.Problems || len(p.Notes) > 0)
}

// Write prints the procedures as a table.
func (p *Procedures) Write(w io.Writer) error {
	var rows [][]string
	for _, one := range p.Items {
		declared := one.Declared
		if one.Service != "" {
			declared = "wampservice/" + one.Service
		}
		rows = append(rows, []string{
			one.Realm, one.URI, string(one.Match), string(one.Policy), fmt.Sprint(one.Callees), one.Active, formatRouters(one.Routers),
			declared, one.ActiveInstance, strings.Join(one.Notes, ", "),
		})
	}
	head := []string{"REALM", "URI", "MATCH", "POLICY", "CALLEES", "ACTIVE", "ROUTERS", "DECLARED", "INSTANCE", "NOTE"}
	if err := table(w, head, rows); err != nil {
		return err
	}
	for i, note := range p.Notes {
		if i == 0 {
			fmt.Fprintln(w)
		}
		fmt.Fprint(w, wrapped("", note))
	}
	return nil
}

// formatRouters returns a list such as "demo-0,demo-1(2)", which means one callee at demo-0 and two at demo-1.
func formatRouters(all []RouterCalleeCount) string {
	var out []string
	for _, h := range all {
		if h.Callees == 1 {
			out = append(out, h.Replica)
		} else {
			out = append(out, fmt.Sprintf("%s(%d)", h.Replica, h.Callees))
		}
	}
	return strings.Join(out, ",")
}
