package render

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/internal/phrase"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// Callees is the output of the "callees" command. It lists the callees of one procedure or, if URI and Match are empty, the
// instances of a service.
type Callees struct {
	Realm        string                    `json:"realm"`
	URI          string                    `json:"uri"`
	Match        v1alpha1.MatchPolicy      `json:"match"`
	Policy       v1alpha1.InvocationPolicy `json:"policy"`
	Registration uint64                    `json:"registration,omitempty"`
	// Declared is the namespace/name of the WampProcedure that declares the procedure, if any.
	Declared string `json:"declared,omitempty"`
	// Service is the name of the WampService that the procedure belongs to. If it is set, Declared names the WampService
	// too.
	Service string `json:"service,omitempty"`
	// Term grows with each change of the active callee. It is set only for a procedure with failover.
	Term uint64 `json:"term,omitempty"`
	// RotationOwner is the router that picks the callee for each round-robin call. It is empty if there is no such router,
	// or if that router did not respond.
	RotationOwner string   `json:"dealer,omitempty"`
	Items         []Callee `json:"items"`
	// Traffic holds call statistics for each entry of the declaration's spec.traffic.
	Traffic []TrafficEntry `json:"traffic,omitempty"`
	Notes   []string       `json:"notes,omitempty"`

	// awaitsLease is true while calls wait for the lease of the previous active callee.
	awaitsLease bool
	now         time.Time
}

// Callee is one row of the "callees" command's table.
type Callee struct {
	Position int    `json:"place"`
	Replica  string `json:"replica"`
	Session  uint64 `json:"session"`
	AuthID   string `json:"authid,omitempty"`
	AuthRole string `json:"authrole,omitempty"`
	// Instance is the callee's instance name, if any. Address is the network address that it connected from.
	Instance string `json:"instance,omitempty"`
	Address  string `json:"address,omitempty"`
	// Registered is the approximate time of the registration.
	Registered time.Time `json:"registered"`
	// Calls is the text of the CALLS column, which says which calls the callee receives. Examples are "active" (all calls),
	// "standby", "next" (the next round-robin call), "in turn", "any", "ejected", "unreachable" and "away" (disconnected,
	// but its position in the list is reserved).
	Calls string `json:"calls"`
	// EjectedUntil is when an ejected callee gets calls again.
	EjectedUntil *time.Time `json:"ejectedUntil,omitempty"`
}

// FindProcedure returns the key of the registered or declared procedure with this URI. An empty realm or match selects any.
// It returns an error unless exactly one procedure matches.
func FindProcedure(c *routers.Cluster, realm, uri string, match v1alpha1.MatchPolicy) (view.ProcedureKey, error) {
	var fit, alike []string
	var key view.ProcedureKey
	for _, p := range NewProcedures(c, Filter{}).Items {
		if p.URI == uri && (realm == "" || p.Realm == realm) && (match == "" || p.Match == match) {
			fit = append(fit, fmt.Sprintf("--realm %s --pattern %s", sanitize(p.Realm), p.Match))
			key = view.ProcedureKey{Realm: p.Realm, URI: p.URI, Match: p.Match}
		}
		if strings.Contains(p.URI, uri) || p.Match == v1alpha1.MatchPrefix && strings.HasPrefix(uri, p.URI) {
			alike = append(alike, fmt.Sprintf("%s (%s, %s)", sanitize(p.URI), sanitize(p.Realm), p.Match))
		}
	}
	switch len(fit) {
	case 1:
		return key, nil
	case 0:
		where := "in any realm"
		if realm != "" {
			where = "in realm " + realm
		}
		text := fmt.Sprintf("%s is neither registered nor declared %s", uri, where)
		if len(alike) > 0 {
			return key, fmt.Errorf("%s; similar procedures: %s", text, phrase.AtMost(alike, 5))
		}
		if c.Standalone() {
			return key, fmt.Errorf("%s: list the procedures with wamp procedures", text)
		}
		return key, fmt.Errorf("%s: list the procedures with kubectl wamp procedures %s", text, c.Object.Name)
	}
	return key, fmt.Errorf("%s matches several procedures: choose one with %s", uri, strings.Join(fit, "; or "))
}

// NewCallees builds the list of a procedure's callees. details maps each router's name to its /v1/callees response.
func NewCallees(c *routers.Cluster, key view.ProcedureKey, details map[string]*v1alpha1.RouterCallees, now time.Time) *Callees {
	live, declared := c.Registered()[key], declarations(c)[key]
	p := newProcedure(key, live, declared)
	out := &Callees{
		Realm: key.Realm, URI: key.URI, Match: key.Match, Policy: p.Policy, Registration: live.Registration, Declared: p.Declared,
		Term: live.Term, Items: []Callee{}, now: now,
	}
	out.noteLeaseWait(live)
	for _, note := range p.Notes {
		if declared != nil && note != p.ejectedNote() && !c.Standalone() {
			out.Notes = append(out.Notes, fmt.Sprintf("Note: %s. See kubectl wamp explain %s -n %s.", note, declared.Name, declared.Namespace))
		}
	}
	out.Service = p.Service
	for _, problem := range view.MergeProblems(c.Problems).Problems {
		ofProcedure := problem.Realm == key.Realm && problem.URI == key.URI && problem.Match == key.Match
		ofService := !problem.IsProcedure() && p.Service != "" && problem.Service == p.Declared
		if ofProcedure || ofService {
			out.Notes = append(out.Notes, "Problem: "+problem.Summary+". "+problem.Text)
		}
	}
	out.Notes = append(out.Notes, unusedTraffic(TrafficOf(c, key), live.Callees)...)
	sessions := CalleeSessions(details)
	lastTurn := uint64(0)
	for replica, d := range details {
		if d.Deals {
			out.RotationOwner, lastTurn = replica, d.LastTurn
		}
	}
	if p.Ejected > 0 {
		out.Notes = append(out.Notes, "An ejected callee failed several calls in a row (spec.outlierDetection). Look at its log.")
	}
	if n := len(live.ActiveChanges); n > 0 && live.ActiveChanges[n-1].From != "" {
		last := live.ActiveChanges[n-1]
		out.Notes = append(out.Notes, fmt.Sprintf("Last change of the active callee: from %s to %s (%s), %s ago.",
			last.From, cmp.Or(last.To, "none"), last.Cause, ago(now, time.UnixMicro(last.At))))
	}
	selection := selectionOf(declared)
	ownRotation := declared != nil && declared.Spec.Rotation == v1alpha1.RotationReplica || selection != ""
	// With spec.traffic, each entry has its own rotation, so no single callee is next.
	divided := len(TrafficOf(c, key)) > 0
	next := nextRoundRobinIndex(live.Callees, lastTurn)
	active := cmp.Or(live.Active(), &v1alpha1.RouterCalleeState{})
	for i, callee := range live.Callees {
		who := sessions[callee.Session]
		item := Callee{
			Position: i + 1, Replica: callee.Replica, Session: callee.Session, AuthID: who.AuthID, AuthRole: who.AuthRole,
			Registered: time.UnixMicro(int64(callee.Stamp)), Instance: callee.Instance, Address: callee.Address,
			Calls: view.RoleOfCallee(&callee, live.Invoke, active.Stamp),
		}
		switch role := item.Calls; {
		case role == view.RoleAway || role == view.RoleDrained || role == view.RoleUnreachable:
		case role == view.RoleEjected && callee.EjectedUntil == 0:
			item.Calls = "ejected, like all others"
		case role == view.RoleEjected:
			until := time.Unix(callee.EjectedUntil, 0)
			item.EjectedUntil = &until
			item.Calls = fmt.Sprintf("ejected for %v", max(0, until.Sub(now).Round(time.Second)))
			if now.Sub(until) > time.Second {
				item.Calls = "ejected until it responds"
			}
		case selection == v1alpha1.SelectByKey:
			item.Calls = "by key"
		case selection == v1alpha1.SelectLeastBusy:
			item.Calls = "when least busy"
		case selection == v1alpha1.SelectLocalFirst:
			item.Calls = "callers at " + callee.Replica
		case live.Invoke == v1alpha1.InvokeRoundRobin && out.RotationOwner != "" && i == next && !ownRotation && !divided:
			item.Calls = "next"
		case live.Invoke == v1alpha1.InvokeRoundRobin:
			item.Calls = "in turn"
		case live.Invoke == v1alpha1.InvokeRandom:
			item.Calls = "any"
		}
		out.Items = append(out.Items, item)
	}
	if live.Invoke == v1alpha1.InvokeRoundRobin && len(live.Callees) > 0 {
		switch {
		case selection != "": // no note: the CALLS column shows the selection rule
		case ownRotation:
			out.Notes = append(out.Notes, "Each router rotates by itself (rotation: Replica): no callee is next for the whole cluster.")
		case out.RotationOwner == "":
			out.Notes = append(out.Notes, "No router reports that it owns the rotation: the next callee is not known.")
		}
	}
	return out
}

// noteLeaseWait records whether the calls of the listed procedure or service wait for a lease, and adds a note if so.
func (c *Callees) noteLeaseWait(live view.Procedure) {
	c.awaitsLease = live.AwaitsLease()
	if c.awaitsLease {
		c.Notes = append(c.Notes, view.LeaseAwaitedText)
	}
}

// CalleeSessions maps the session ID of each callee in the routers' /v1/callees responses to the details of that session.
func CalleeSessions(details map[string]*v1alpha1.RouterCallees) map[uint64]v1alpha1.RouterSessionState {
	sessions := map[uint64]v1alpha1.RouterSessionState{}
	for _, d := range details {
		for i, callee := range d.Callees {
			if i < len(d.Sessions) && d.Sessions[i].AuthID != "" {
				sessions[callee.Session] = d.Sessions[i]
			}
		}
	}
	return sessions
}

// selectionOf returns the declaration's spec.selection.by, or "" if the invocation policy alone selects the callee.
func selectionOf(declared *v1alpha1.WampProcedure) v1alpha1.SelectionRule {
	if declared == nil || declared.Spec.Selection == nil {
		return ""
	}
	return declared.Spec.Selection.By
}

// nextRoundRobinIndex returns the index of the callee that gets the next round-robin call. last is the stamp (registration order
// number) of the previous call's callee. The rotation wraps around, and skips unhealthy callees, such as ejected ones.
func nextRoundRobinIndex(callees []v1alpha1.RouterCalleeState, last uint64) int {
	isHealthy := func(c v1alpha1.RouterCalleeState) bool { return view.IsHealthy(&c) }
	at := slices.IndexFunc(callees, func(c v1alpha1.RouterCalleeState) bool { return c.Stamp > last && isHealthy(c) })
	if at < 0 {
		at = slices.IndexFunc(callees, isHealthy)
	}
	return max(at, 0)
}

// Write prints the callees as a table, followed by the traffic statistics and notes.
func (c *Callees) Write(w io.Writer) error {
	c.writeTitle(w)
	if len(c.Items) > 0 {
		fmt.Fprintln(w)
		var rows [][]string
		for _, one := range c.Items {
			rows = append(rows, []string{
				fmt.Sprint(one.Position), one.Replica, fmt.Sprint(one.Session), one.AuthID, one.AuthRole, ago(c.now, one.Registered),
				view.ShownRole(one.Calls, c.awaitsLease), cmp.Or(one.Instance, one.Address),
			})
		}
		if err := table(w, []string{"PLACE", "ROUTER", "SESSION", "AUTHID", "ROLE", "REGISTERED", "CALLS", "INSTANCE"}, rows); err != nil {
			return err
		}
	}
	if err := writeTraffic(w, c.Traffic); err != nil {
		return err
	}
	for i, note := range c.Notes {
		if i == 0 {
			fmt.Fprintln(w)
		}
		fmt.Fprint(w, wrapped("", note))
	}
	return nil
}

func (c *Callees) writeTitle(w io.Writer) {
	if c.Match == "" {
		fmt.Fprintf(w, "WampService %s in realm %s: %s, %s\n", c.Declared, sanitize(c.Realm), c.Policy, phrase.Count(len(c.Items), "instance"))
		return
	}
	fmt.Fprintf(w, "%s (%s) in realm %s: %s, %s", sanitize(c.URI), c.Match, sanitize(c.Realm), c.Policy, phrase.Count(len(c.Items), "callee"))
	switch {
	case c.Service != "":
		fmt.Fprintf(w, ", declared by WampService %s", c.Declared)
	case c.Declared != "":
		fmt.Fprintf(w, ", declared by WampProcedure %s", c.Declared)
	default:
		fmt.Fprint(w, ", not declared")
	}
	if c.RotationOwner != "" {
		fmt.Fprintf(w, "; %s owns the rotation", c.RotationOwner)
	}
	fmt.Fprintln(w)
}
