package router

import (
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/config"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/dealer"
	"github.com/wamp-operator/wamp-operator/router/internal/outgoing"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/tracing"
)

// startOutgoing sets up the outgoing HTTP requests of webhooks and of procedures that HTTP services implement. Call it
// before the cluster node starts, because the node looks up the callees of those services.
func (r *Router) startOutgoing(limits *dealer.Limits) {
	api, _ := netip.ParseAddr(os.Getenv("KUBERNETES_SERVICE_HOST")) // not set outside Kubernetes
	r.egress = outgoing.NewClient(r.sessions.Agent, api)
	r.webhooks = outgoing.NewWebhooks(r.egress, r.memory, outgoing.Peers{
		Live: func() []*registry.Member { return r.realms.LivePeers() },
		Send: func(to *registry.Member, content string) bool {
			return r.node.SendNote(to, wire.Note{Kind: wire.NoteWebhooks, Content: content})
		},
	}, r.log)
	r.realms.NoteHandlers = map[wire.NoteKind]func(*registry.Member, string){
		wire.NoteReport:     r.recorder.ReceivePeerMessage,
		wire.NoteWebhooks:   r.webhooks.ReceiveNote,
		wire.NoteTestaments: r.realms.ReceiveAnnouncement,
	}
	r.realms.Exporter = r.webhooks.Exporter
	r.realms.Services = outgoing.NewServices(outgoing.ServicesConfig{
		Client: r.egress, Sessions: r.sessions, Logger: r.log,
		Memory: limits.Calls, MessageSize: limits.MessageSize,
		Realm: func(name string) outgoing.Realm {
			found := r.realms.Get(name)
			return outgoing.Realm{Node: r.node, Dealer: found.Dealer, Access: &found.Access}
		},
	})
}

// planOutgoing applies the settings for outgoing HTTP requests in docs (the allowed hosts and the webhooks), and returns
// them in compiled form. Call it before the realms of docs are served, so that webhooks do not miss the first events.
func (r *Router) planOutgoing(docs *config.Documents) *outgoing.Plan {
	plan := outgoing.Compile(docs)
	r.egress.SetEgress(docs.Egress())
	r.webhooks.Apply(plan)
	for _, problem := range plan.Problems {
		r.logDocumentProblem(slog.LevelError, "HTTP requests cannot be sent", "error", problem)
	}
	return plan
}

// closeOutgoingOf stops the webhooks and HTTP services of the named realms, so that those in docs inherit no queued event or call.
func (r *Router) closeOutgoingOf(closed []string, docs *config.Documents) {
	if len(closed) == 0 {
		return
	}
	others := *docs
	others.Realms = slices.DeleteFunc(slices.Clone(docs.Realms), func(realm *v1alpha1.WampRealm) bool {
		return slices.Contains(closed, realm.Spec.Realm)
	})
	plan := outgoing.Compile(&others)
	r.webhooks.Apply(plan)
	r.realms.Services.Apply(plan)
}

// drainOutgoing waits for the open calls of HTTP services, until ctx ends. The queued events of webhooks are delivered, or
// handed to other routers.
func (r *Router) drainOutgoing(ctx context.Context) {
	r.realms.Services.Drain(ctx)
	r.webhooks.Drain(ctx)
}

// closeOutgoing aborts all outgoing HTTP requests.
func (r *Router) closeOutgoing() {
	if r.egress == nil { // Start failed before it set up outgoing HTTP requests
		return
	}
	r.realms.Services.Close()
	r.webhooks.Close()
	r.egress.Close()
}

// startTracing starts sending spans if the configuration names a tracing endpoint.
func (r *Router) startTracing() error {
	t := r.cfg.Configuration.Tracing
	if t == nil {
		return nil
	}
	name := "wamp"
	if c := r.cfg.Configuration.Cluster; c != nil {
		name = c.Name
	}
	tracer, err := tracing.Start(r.ctx, tracing.Config{
		Endpoint: t.Endpoint, PerMillion: int(t.SamplingRatePerMillion), Cluster: name, Replica: r.replica(), Version: r.cfg.Version, Logger: r.log,
	})
	if err != nil {
		return fmt.Errorf("tracing.endpoint %s: %w", t.Endpoint, err)
	}
	r.realms.Tracer = tracer
	return nil
}
