package main

import (
	"context"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/cmd/internal/clientcmd"
	"github.com/wamp-operator/wamp-operator/cmd/internal/connection"
	"github.com/wamp-operator/wamp-operator/cmd/internal/render"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// callWatch samples call statistics from the routers' admin ports. It implements clientcmd.CallWatch.
type callWatch struct {
	routers.Readers
	cluster   *routers.Cluster
	realm     string             // empty for all realms
	procedure *view.ProcedureKey // nil for all procedures of the realm
	service   string             // a WampService.ID, or empty for the procedures of all services
	window    render.TopWindow
}

// addTopFlags adds --pattern to the "top" command. watchCalls reads that flag.
func (o *globalOptions) addTopFlags(root *cobra.Command) {
	for _, cmd := range root.Commands() {
		if cmd.Name() == "top" {
			o.pattern.Flag(cmd)
		}
	}
}

// watchCalls implements clientcmd.WatchCalls.
func (o *globalOptions) watchCalls(cmd *cobra.Command, uri string) (clientcmd.CallWatch, error) {
	match, err := o.pattern.Match()
	if err != nil {
		return nil, err
	}
	at, err := o.resolveTarget(cmd)
	// Do not try the default admin addresses: the router may be another WAMP implementation.
	if err != nil || len(at.Admin) == 0 && uri == "" {
		return nil, err
	}
	c, readers, err := o.readCluster(cmd)
	if err != nil {
		return nil, err
	}
	w := &callWatch{Readers: readers, cluster: c, realm: at.Realm}
	served := slices.ContainsFunc(c.Realms, func(r v1alpha1.WampRealm) bool { return r.Spec.Realm == at.Realm })
	if at.Realm == connection.DefaultRealm && !served {
		w.realm = "" // no realm was chosen, and the default one does not exist here
	}
	if uri != "" {
		readers.Find(cmd.Context(), c, uri)
		w.procedure, w.service, err = render.FindTopSubject(c, o.fromFlags.Realm, uri, match)
		if err != nil {
			readers.Close()
			return nil, err
		}
	}
	w.sample(cmd.Context())
	return w, nil
}

func (w *callWatch) sample(ctx context.Context) *render.Top {
	now := &render.TopSample{At: time.Now()}
	now.CallStats, now.Errors = w.CallStats(ctx, w.procedure)
	return w.window.Add(now, w.procedure)
}

// Next implements clientcmd.CallWatch.
func (w *callWatch) Next(ctx context.Context) clientcmd.Table {
	top := w.sample(ctx)
	switch {
	case w.procedure != nil:
		top.FillInInstanceNames(w.Callees(ctx, w.cluster, *w.procedure))
	case w.service != "":
		top.FilterService(w.service)
	case w.realm != "":
		top.FilterRealm(w.realm)
	}
	return top
}
