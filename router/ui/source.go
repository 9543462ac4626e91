package ui

import (
	"context"
	"net/http"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// Source is the cluster that the page shows.
type Source interface {
	// Look returns the routers as they are now. The hub calls it every few seconds.
	Look(ctx context.Context) (*Cluster, error)
}

// Cluster is a set of routers, with what is known of them from elsewhere.
type Cluster struct {
	// Name is the title of the page.
	Name string
	// Replicas is how many routers there should be.
	Replicas int
	Routers  []Router
	// Problems are what needs attention, the most important one first.
	Problems []Problem
	// Declared are the procedures that are declared. Known reports whether they are known.
	Declared []Declaration
	Known    bool
}

// Router is a router whose administration port can be asked.
type Router struct {
	// Name is the name of the replica.
	Name string
	// ID is another one for each process or pod of that name.
	ID string
	// Place is where it runs, for people. It may be empty.
	Place string
	// State is why the router may not be there, such as ErrImagePull; empty when it runs.
	State string
	// Get requests a path of the administration port. Nil if the router cannot be asked.
	Get func(ctx context.Context, path string) (*http.Response, error)
}

// Problem is a condition or an observation that needs attention.
type Problem struct {
	Title string    `json:"title"`
	Text  string    `json:"text"`
	Since time.Time `json:"since,omitzero"`
	// Procedure is the procedure that has the problem, if one has.
	Procedure *Key `json:"procedure,omitempty"`
	// Service is the WampService that has the problem, or whose procedure has it.
	Service string `json:"service,omitempty"`
}

// Declaration is a declared procedure.
type Declaration struct {
	Key
	Invoke v1alpha1.InvocationPolicy
	// Name is the name of the resource.
	Name string
	// Note is what is wrong with it; empty when nothing is.
	Note string
	// Rule is the rule of its selection, or Replica if each router has a rotation of its own. It is
	// empty if the policy alone selects the callee.
	Rule string

	// needsNoCallee is the result of view.NeedsNoCallee.
	needsNoCallee bool
}

// Key identifies a procedure.
type Key struct {
	Realm string               `json:"realm"`
	Match v1alpha1.MatchPolicy `json:"match"`
	URI   string               `json:"uri"`
}

func keyOf(key view.ProcedureKey) Key { return Key{Realm: key.Realm, Match: key.Match, URI: key.URI} }

func (k Key) inView() view.ProcedureKey {
	return view.ProcedureKey{Realm: k.Realm, URI: k.URI, Match: k.Match}
}

// NewDeclaration returns what a WampProcedure declares. Its defaults are set.
func NewDeclaration(p *v1alpha1.WampProcedure) Declaration {
	d := Declaration{Key: Key{Realm: p.Spec.Realm, Match: p.Spec.Match, URI: p.Spec.URI}, Invoke: p.Spec.Invoke, Name: p.Name}
	d.needsNoCallee = view.NeedsNoCallee(&p.Spec)
	if p.Namespace != "" {
		d.Name = p.Namespace + "/" + p.Name
	}
	switch {
	case p.Spec.Selection != nil:
		d.Rule = string(p.Spec.Selection.By)
	case p.Spec.Rotation == v1alpha1.RotationReplica && d.Invoke == v1alpha1.InvokeRoundRobin:
		d.Rule = string(p.Spec.Rotation)
	}
	return d
}
