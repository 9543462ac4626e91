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
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// Callees is the list of one procedure or, without URI and Match, of the instances of a service.
type Callees struct {
	Realm        string                    `json:"realm"`
	URI          string                    `json:"uri"`
	Match        v1alpha1.MatchPolicy      `json:"match"`
	Policy       v1alpha1.InvocationPolicy `json:"policy"`
	Registration uint64                    `json:"registration,omitempty"`
	// Declared is the WampProcedure, as namespace/name.
	Declared string `json:"declared,omitempty"`
	// Service is the name of the WampService that the procedure belongs to. Declared is then that service.
	Service string `json:"service,omitempty"`
	// Term is that of the active callee of a procedure with failover.
	Term uint64 `json:"term,omitempty"`
	// Dealer is the replica that deals the turns of a rotation; empty when there is none, or it was not
	// heard.
	Dealer string   `json:"dealer,omitempty"`
	Items  []Callee `json:"items"`
	// Traffic is empty without spec.traffic.
	Traffic []TrafficEntry `json:"traffic,omitempty"`
	Notes   []string       `json:"notes,omitempty"`

	now time.Time
}

// Callee is one, in the order of the list.
type Callee struct {
	Place    int    `json:"place"`
	Replica  string `json:"replica"`
	Session  uint64 `json:"session"`
	AuthID   string `json:"authid,omitempty"`
	AuthRole string `json:"authrole,omitempty"`
	// Instance is the name of the callee, if it has one, and Address where it connected from.
	Instance string `json:"instance,omitempty"`
	Address  string `json:"address,omitempty"`
	// Registered is about when it did.
	Registered time.Time `json:"registered"`
	// Calls is active (it gets all of them), standby, next (the next turn is its), in turn, any, ejected,
	// unreachable, or away (its place is kept).
	Calls string `json:"calls"`
	// EjectedUntil is when an ejected callee gets calls again.
	EjectedUntil *time.Time `json:"ejectedUntil,omitempty"`
}

// Choose finds the procedure that is meant: of a realm and a match that may be left empty where only one
// fits.
func Choose(c *routers.Cluster, realm, uri string, match v1alpha1.MatchPolicy) (view.ProcedureKey, error) {
	var fit, alike []string
	var key view.ProcedureKey
	for _, p := range NewProcedures(c, Filter{}).Items {
		if p.URI == uri && (realm == "" || p.Realm == realm) && (match == "" || p.Match == match) {
			fit = append(fit, fmt.Sprintf("--realm %s --pattern %s", clean(p.Realm), p.Match))
			key = view.ProcedureKey{Realm: p.Realm, URI: p.URI, Match: p.Match}
		}
		if strings.Contains(p.URI, uri) || p.Match == v1alpha1.MatchPrefix && strings.HasPrefix(uri, p.URI) {
			alike = append(alike, fmt.Sprintf("%s (%s, %s)", clean(p.URI), clean(p.Realm), p.Match))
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
			return key, fmt.Errorf("%s; similar procedures: %s", text, some(alike, 5))
		}
		if c.Standalone() {
			return key, fmt.Errorf("%s: list the procedures with wamp procedures", text)
		}
		return key, fmt.Errorf("%s: list the procedures with kubectl wamp procedures %s", text, c.Object.Name)
	}
	return key, fmt.Errorf("%s matches several procedures: choose one with %s", uri, strings.Join(fit, "; or "))
}

// NewCallees puts together what the routers say of a procedure; details are their answers, by replica.
func NewCallees(c *routers.Cluster, key view.ProcedureKey, details map[string]*v1alpha1.RouterCallees, now time.Time) *Callees {
	live, declared := c.Registered()[key], declarations(c)[key]
	p := newProcedure(key, live, declared)
	out := &Callees{
		Realm: key.Realm, URI: key.URI, Match: key.Match, Policy: p.Policy, Registration: live.Registration, Declared: p.Declared,
		Term: live.Term, Items: []Callee{}, now: now,
	}
	for _, note := range p.Notes {
		if declared != nil && note != p.ejections() && !c.Standalone() {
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
			out.Dealer, lastTurn = replica, d.LastTurn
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
	divided := len(TrafficOf(c, key)) > 0 // each group has a rotation of its own
	next := nextTurn(live.Callees, lastTurn)
	active := cmp.Or(live.Active(), &v1alpha1.RouterCalleeState{})
	for i, callee := range live.Callees {
		who := sessions[callee.Session]
		item := Callee{
			Place: i + 1, Replica: callee.Replica, Session: callee.Session, AuthID: who.AuthID, AuthRole: who.AuthRole,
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
		case live.Invoke == v1alpha1.InvokeRoundRobin && out.Dealer != "" && i == next && !ownRotation && !divided:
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
		case selection != "": // CALLS shows it
		case ownRotation:
			out.Notes = append(out.Notes, "Each router rotates by itself (rotation: Replica): no callee is next for the whole cluster.")
		case out.Dealer == "":
			out.Notes = append(out.Notes, "No router reports that it owns the rotation: the next callee is not known.")
		}
	}
	return out
}

// CalleeSessions returns the sessions that the routers' answers about a procedure describe, by id.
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

// selectionOf returns the rule by which callees are chosen; empty where invoke alone decides.
func selectionOf(declared *v1alpha1.WampProcedure) v1alpha1.SelectionRule {
	if declared == nil || declared.Spec.Selection == nil {
		return ""
	}
	return declared.Spec.Selection.By
}

// nextTurn is the place of the first callee with a larger stamp than the last turn's, else the first. Ejected
// callees have no turn.
func nextTurn(callees []v1alpha1.RouterCalleeState, last uint64) int {
	takes := func(c v1alpha1.RouterCalleeState) bool { return view.IsHealthy(&c) }
	at := slices.IndexFunc(callees, func(c v1alpha1.RouterCalleeState) bool { return c.Stamp > last && takes(c) })
	if at < 0 {
		at = slices.IndexFunc(callees, takes)
	}
	return max(at, 0)
}

// Write prints them for people.
func (c *Callees) Write(w io.Writer) error {
	c.writeTitle(w)
	if len(c.Items) > 0 {
		fmt.Fprintln(w)
		var rows [][]string
		for _, one := range c.Items {
			rows = append(rows, []string{
				fmt.Sprint(one.Place), one.Replica, fmt.Sprint(one.Session), one.AuthID, one.AuthRole, ago(c.now, one.Registered), one.Calls,
				cmp.Or(one.Instance, one.Address),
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
		fmt.Fprintf(w, "WampService %s in realm %s: %s, %s\n", c.Declared, clean(c.Realm), c.Policy, plural(len(c.Items), "instance"))
		return
	}
	fmt.Fprintf(w, "%s (%s) in realm %s: %s, %s", clean(c.URI), c.Match, clean(c.Realm), c.Policy, plural(len(c.Items), "callee"))
	switch {
	case c.Service != "":
		fmt.Fprintf(w, ", declared by WampService %s", c.Declared)
	case c.Declared != "":
		fmt.Fprintf(w, ", declared by WampProcedure %s", c.Declared)
	default:
		fmt.Fprint(w, ", not declared")
	}
	if c.Dealer != "" {
		fmt.Fprintf(w, "; %s owns the rotation", c.Dealer)
	}
	fmt.Fprintln(w)
}
