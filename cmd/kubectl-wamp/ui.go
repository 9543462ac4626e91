package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/cmd/internal/inspect"
	"github.com/wamp-operator/wamp-operator/cmd/internal/render"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/internal/view/ui"
)

func uiCommand(p *plugin) *cobra.Command {
	var page inspect.WebUI
	cmd := &cobra.Command{
		Use:   "ui [CLUSTER]",
		Short: "Show a WampCluster live in the browser",
		Long: `Serves a page on this machine that shows the services, what needs attention, recent incidents,
the routers and all procedures. The command opens the page in the browser.

It reads through the API server, with your permissions, and only while the page is open. The
address has a secret: whoever has it sees what you see. Ctrl-C ends it.

The name can be omitted if the namespace has only one WampCluster.`,
		Example: `  kubectl wamp ui demo -n shop
  kubectl wamp ui --port 8800 --browser=false   # on another machine: ssh -L 8800:127.0.0.1:8800`,
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: p.completeClusters,
		RunE: func(cmd *cobra.Command, args []string) error {
			s, err := p.connect(p)
			if err != nil {
				return err
			}
			name, err := s.selectCluster(cmd.Context(), args)
			if err != nil {
				return err
			}
			source := &webUISource{kubeSession: s, name: name, now: p.now, flags: inspect.GivenFlags(cmd, "kubeconfig", "context")}
			if _, err := source.Look(cmd.Context()); err != nil {
				return err
			}
			return page.Serve(cmd, source)
		},
	}
	page.Flags(cmd)
	return cmd
}

// selectCluster returns the WampCluster named by args[0] or, without arguments, the only WampCluster in the namespace.
func (s *kubeSession) selectCluster(ctx context.Context, args []string) (types.NamespacedName, error) {
	if len(args) > 0 {
		return types.NamespacedName{Namespace: s.namespace, Name: args[0]}, nil
	}
	list, err := s.clusters(ctx, false)
	if err != nil {
		return types.NamespacedName{}, err
	}
	var names []string
	for i := range list {
		names = append(names, list[i].Name)
	}
	switch len(list) {
	case 1:
		return client.ObjectKeyFromObject(&list[0]), nil
	case 0:
		return types.NamespacedName{}, fmt.Errorf("no WampClusters found in namespace %s: choose another namespace with -n", s.namespace)
	}
	return types.NamespacedName{}, fmt.Errorf("namespace %s has several WampClusters: name one of %s", s.namespace, strings.Join(names, ", "))
}

// declarationsInterval is how often the web UI rereads the WampRealms, WampProcedures and WampServices. They are cached
// because there may be many.
const declarationsInterval = 20 * time.Second

// webUISource supplies the web UI with a WampCluster's data from the API server. It implements ui.Source.
type webUISource struct {
	*kubeSession
	name types.NamespacedName
	now  func() time.Time
	// flags holds the user's --kubeconfig and --context flags, for the commands that the web UI suggests.
	flags []string

	mu                 sync.Mutex
	declarationsReadAt time.Time
	incompleteReason   string // why the cached declarations may be incomplete, or ""
	declared           []ui.Declaration
	adminClients       map[string]adminClient // keyed by pod name
}

// adminClient sends requests to one router's admin port. It is reused, with its connections, until the pod's UID or the
// token changes.
type adminClient struct {
	id  string
	get func(context.Context, string) (*http.Response, error)
}

// Look implements ui.Source.
func (s *webUISource) Look(ctx context.Context) (*ui.Cluster, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	c, err := s.Discover(ctx, s.name)
	if err != nil {
		return nil, errors.New(errorWithAdvice(err))
	}
	if time.Since(s.declarationsReadAt) >= declarationsInterval {
		if err := s.ReadDeclarations(ctx, c); err != nil {
			return nil, errors.New(errorWithAdvice(err))
		}
		s.declarationsReadAt, s.incompleteReason, s.declared = time.Now(), c.IncompleteReason, render.Declarations(c)
	}
	c.IncompleteReason = s.incompleteReason
	token, err := s.Token(ctx, s.name)
	if err != nil {
		c.QueryError = err.Error()
	}
	out := &ui.Cluster{Name: s.name.String(), Replicas: int(resource.Replicas(&c.Object)), Problems: render.Problems(c, s.now()), Declared: s.declared, Known: true}
	last := s.adminClients
	s.adminClients = map[string]adminClient{}
	for i := range c.Pods {
		pod := &c.Pods[i]
		r := ui.Router{Name: pod.Name, ID: string(pod.UID) + "/" + token, Place: pod.Spec.NodeName, State: render.NotRunningReason(pod)}
		if pod.Status.Phase == corev1.PodRunning && token != "" {
			g := last[pod.Name]
			if g.id != r.ID {
				g = adminClient{r.ID, s.Reader(pod.Namespace, pod.Name, token).Request}
			}
			s.adminClients[pod.Name], r.Get = g, g.get
		}
		out.Routers = append(out.Routers, r)
	}
	return out, nil
}

// CommandLine returns the first words of the command line that runs verb on this cluster. The web UI shows such commands for
// the user to copy.
func (s *webUISource) CommandLine(verb string) []string {
	words := []string{"kubectl", "wamp", verb, s.name.Name, "-n", s.name.Namespace}
	switch verb {
	case "describe":
		words = []string{"kubectl", "describe", "pod", "-n", s.name.Namespace}
	case "drain", "undrain", "explain":
		words = []string{"kubectl", "wamp", verb}
	}
	return append(words, s.flags...)
}
