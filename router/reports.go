package router

import (
	"fmt"
	"net/url"
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/config"
	"github.com/wamp-operator/wamp-operator/router/internal/admin"
	"github.com/wamp-operator/wamp-operator/router/internal/report"
)

// reports maps paths of the administration port to their handlers. It covers the paths for which admin.Source has no method.
func (r *Router) reports() map[string]admin.Report {
	return map[string]admin.Report{
		"/v1/problems":     func(url.Values) (any, error) { return r.problems.Problems(), nil },
		"/v1/declarations": func(url.Values) (any, error) { return r.declaredResources(), nil },
		"/v1/history":      func(query url.Values) (any, error) { return r.recorder.HistoryOf(r.reporter, query), nil },
		"/v1/ended":        func(url.Values) (any, error) { return report.EndedCalls(r.reporter), nil },
		"/v1/series":       func(query url.Values) (any, error) { return r.recorder.Series(query), nil },
		"/v1/calls": func(query url.Values) (any, error) {
			return report.Calls(r.realms, query.Get("realm"), query.Get("procedure")), nil
		},
		"/v1/deliveries": func(query url.Values) (any, error) {
			if query.Get("ended") == "true" {
				return report.EndedDeliveries(r.realms, query["call"]), nil
			}
			return report.Deliveries(r.realms, query["call"]), nil
		},
	}
}

// documents returns the realms, services and procedures that the router serves, or nil.
func (r *Router) documents() *config.Documents {
	r.applyMu.Lock()
	defer r.applyMu.Unlock()
	return r.appliedDocuments
}

// documentsToEvaluate returns the documents that the router checks for problems, such as procedures without a callee. It
// returns nil while the router does not serve: before it has joined, and in a minority, its callee lists are incomplete.
func (r *Router) documentsToEvaluate() *config.Documents {
	if len(r.NotServing()) > 0 {
		return nil
	}
	return r.documents()
}

func (r *Router) declaredResources() *view.Declarations {
	out := &view.Declarations{Realms: r.Realms()}
	if c := r.cfg.Configuration.Cluster; c != nil {
		out.Cluster = c.Name
	}
	docs := r.documents()
	if docs == nil {
		return out
	}
	for _, p := range docs.Procedures {
		out.AddProcedure(p)
	}
	for _, s := range docs.Services {
		out.AddService(s)
	}
	return out
}

// runRecorder runs the recorder, which keeps the history of changes and the time series of calls, until the router closes.
func (r *Router) runRecorder() {
	r.recorder.Run(r.ctx, r.problems, func() bool { return len(r.NotServing()) == 0 })
}

// watchProblems samples the outcomes of calls, and logs when another router has the name of this one.
func (r *Router) watchProblems() {
	logged := ""
	for {
		select {
		case <-r.ctx.Done():
			return
		case <-r.node.Grid().Next(report.SampleEvery):
		}
		r.problems.Sample()
		conflict := r.nameConflict()
		if conflict != "" && logged == "" {
			r.log.Error(conflict)
		}
		logged = conflict
	}
}

// nameConflict returns a message if this router is linked with another one of the same name, and "" otherwise.
func (r *Router) nameConflict() string {
	namesake := func(l v1alpha1.RouterLinkState) bool { return l.Up && l.Replica == r.replica() }
	if !slices.ContainsFunc(r.node.Links(), namesake) {
		return ""
	}
	return fmt.Sprintf("another router has the same name %q: give each router a name of its own in cluster.replica", r.replica())
}
