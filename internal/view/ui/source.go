package ui

import (
	"context"
	"net/http"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// Source discovers the routers and declarations of the cluster that the page shows.
type Source interface {
	// Look returns the cluster's current routers and declarations. The Server calls it every few seconds.
	Look(ctx context.Context) (*Cluster, error)
	// CommandLine returns the first words of the shell command that runs the subcommand verb, such as "top", so that the page
	// can suggest it. It returns nil if the user's command-line tool lacks that subcommand.
	//
	// For the verbs calls, events, rebalance, switchover and top, the words select the cluster. For drain, undrain and
	// explain, the caller appends a resource and its namespace. For describe, it appends the name of a router.
	CommandLine(verb string) []string
}

// Cluster describes a set of routers with the information that a Source provides, for example from Kubernetes.
type Cluster struct {
	// Name is the title of the page.
	Name string
	// Replicas is the desired number of routers.
	Replicas int
	Routers  []Router
	// Standalone is true if no operator runs the routers.
	Standalone bool
	// Problems lists the problems that the Source has found, the most important first.
	Problems []Problem
	// Declared lists the procedures that have a WampProcedure. Known is true if the Source could read them; otherwise
	// Declared is ignored.
	Declared []Declaration
	Known    bool
}

// Router identifies one router, and provides access to its admin port.
type Router struct {
	// Name is the router's replica name, which stays the same across restarts.
	Name string
	// ID changes whenever a new process or pod runs under the same Name.
	ID string
	// Place is the router's location, for display only. It may be empty.
	Place string
	// State is the reason why the router may be unavailable, such as ErrImagePull. It is empty while the router runs.
	State string
	// Get sends a GET request for path to the router's admin port. It is nil if that port is not accessible.
	Get func(ctx context.Context, path string) (*http.Response, error)
}

// Problem is a condition or an observation that needs attention.
type Problem struct {
	Title string    `json:"title"`
	Text  string    `json:"text"`
	Since time.Time `json:"since,omitzero"`
	// Last is the time of the latest failure, for a problem or notice that consists of failures.
	Last time.Time `json:"last,omitzero"`
	// Procedure is the affected procedure, or nil.
	Procedure *view.ProcedureKey `json:"procedure,omitempty"`
	// Service is the affected WampService, or the service of the affected procedure.
	Service string `json:"service,omitempty"`
}

// Declaration holds the settings of a WampProcedure that the page shows.
type Declaration struct {
	view.ProcedureKey
	Invoke v1alpha1.InvocationPolicy
	// Name is the name of the WampProcedure, as "namespace/name" if it has a namespace.
	Name string
	// Note describes a problem with the WampProcedure. It is empty if there is none.
	Note string
	// Rule is the value of spec.selection.by, or "Replica" if each router has its own round-robin rotation. It is empty if
	// the invocation policy alone selects the callee.
	Rule string

	// needsNoCallee is true if the spec allows the procedure to have no callee; see view.NeedsNoCallee.
	needsNoCallee bool
}

// NewDeclaration returns the Declaration for p, whose defaults must already be set.
func NewDeclaration(p *v1alpha1.WampProcedure) Declaration {
	d := Declaration{Realm: p.Spec.Realm, Match: p.Spec.Match, URI: p.Spec.URI, Invoke: p.Spec.Invoke, Name: p.Name}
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
