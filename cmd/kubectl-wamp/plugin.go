package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/cmd/internal/inspect"
	"github.com/wamp-operator/wamp-operator/cmd/internal/kube"
)

// plugin holds the flags and dependencies that all commands share.
type plugin struct {
	kubeconfig string
	overrides  clientcmd.ConfigOverrides
	output     inspect.Output
	check      inspect.Check

	// connect creates the Kubernetes clients from the kubeconfig flags.
	connect func(*plugin) (*kubeSession, error)
	// clock replaces time.Now in tests. It is nil otherwise.
	clock func() time.Time
}

// kubeSession holds the clients for the Kubernetes API server, and the selected namespace.
type kubeSession struct {
	*kube.Source
	namespace string
	// logs opens the log stream of a container.
	logs func(ctx context.Context, namespace, pod string, options *corev1.PodLogOptions) (io.ReadCloser, error)
	// version returns the JSON response of the API server's /version endpoint.
	version func(context.Context) ([]byte, error)
}

func newScheme() *runtime.Scheme {
	known := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{
		corev1.AddToScheme, appsv1.AddToScheme, batchv1.AddToScheme, coordinationv1.AddToScheme, v1alpha1.AddToScheme,
	} {
		utilruntime.Must(add(known))
	}
	return known
}

// connect creates the Kubernetes clients from the kubeconfig, which it loads as kubectl does. It sends no request yet.
func connect(p *plugin) (*kubeSession, error) {
	rules := clientcmd.NewDefaultClientConfigLoadingRules()
	rules.ExplicitPath = p.kubeconfig
	chosen := clientcmd.NewNonInteractiveDeferredLoadingClientConfig(rules, &p.overrides)
	namespace, _, err := chosen.Namespace()
	if err != nil {
		return nil, fmt.Errorf("reading the kubeconfig: %w", err)
	}
	config, err := chosen.ClientConfig()
	if clientcmd.IsEmptyConfig(err) {
		return nil, errors.New("no kubeconfig found: set --kubeconfig or the environment variable KUBECONFIG")
	}
	if err != nil {
		return nil, fmt.Errorf("reading the kubeconfig: %w", err)
	}
	config.UserAgent, config.QPS, config.WarningHandler = "kubectl-wamp/"+versionString(), -1, rest.NoWarnings{}
	api, err := client.New(config, client.Options{Scheme: newScheme()})
	if err != nil {
		return nil, err
	}
	s := &kubeSession{Source: &kube.Source{Client: api, Dial: kube.PodDialer{Config: config}.Dial}, namespace: namespace}
	return s, s.initRESTCalls(config)
}

// initRESTCalls sets s.logs and s.version. They use a REST client, because the controller-runtime client supports neither
// request.
func (s *kubeSession) initRESTCalls(config *rest.Config) error {
	config = rest.CopyConfig(config)
	config.APIPath, config.GroupVersion = "/api", &corev1.SchemeGroupVersion
	config.NegotiatedSerializer = scheme.Codecs.WithoutConversion()
	api, err := rest.RESTClientFor(config)
	if err != nil {
		return err
	}
	s.logs = func(ctx context.Context, namespace, pod string, options *corev1.PodLogOptions) (io.ReadCloser, error) {
		return api.Get().Resource("pods").Namespace(namespace).Name(pod).SubResource("log").VersionedParams(options, scheme.ParameterCodec).Stream(ctx)
	}
	s.version = func(ctx context.Context) ([]byte, error) { return api.Get().AbsPath("/version").DoRaw(ctx) }
	return nil
}

// flags adds kubectl's flags for selecting the cluster, user and namespace. All but the most common are hidden from the
// help.
func (p *plugin) flags(set *pflag.FlagSet) {
	set.StringVar(&p.kubeconfig, "kubeconfig", "", "path to the kubeconfig file to use")
	names := clientcmd.RecommendedConfigOverrideFlags("")
	names.ContextOverrideFlags.Namespace.Description = "namespace to use; default: the namespace of the context"
	names.CurrentContext.Description = "context of the kubeconfig to use"
	names.AuthOverrideFlags.Impersonate.Description = "user to impersonate"
	clientcmd.BindOverrideFlags(&p.overrides, set, names)
	set.VisitAll(func(f *pflag.Flag) {
		switch f.Name {
		case "kubeconfig", clientcmd.FlagNamespace, clientcmd.FlagContext, clientcmd.FlagImpersonate:
		default:
			f.Hidden = true
		}
	})
}

// outputFlag adds -o to a command that prints a report.
func (p *plugin) outputFlag(cmd *cobra.Command) { p.output.Flag(cmd) }

func (p *plugin) print(w io.Writer, r inspect.Report) error { return p.output.Print(w, r) }

func (p *plugin) now() time.Time {
	if p.clock != nil {
		return p.clock()
	}
	return time.Now()
}

// errorWithAdvice returns the text of err, with advice for common Kubernetes errors such as a missing CRD or missing
// permissions.
func errorWithAdvice(err error) string {
	text := err.Error()
	switch {
	// A file error wraps a syscall.Errno, which implements net.Error and would be reported as a connection error below.
	case errors.As(err, new(*fs.PathError)):
		return text
	case meta.IsNoMatchError(err):
		return "the API server has no resource type WampCluster: install wamp-operator, or choose another cluster with --context"
	case apierrors.IsUnauthorized(err):
		return "authentication failed (" + text + "): log in again, or choose another --context"
	case apierrors.IsForbidden(err):
		return text + "\nRequired permissions: get and list wampclusters, wamprealms, wampprocedures, wampservices and pods, get the Secret CLUSTER-admin, " +
			"and create pods/portforward; rotate-gossip-key also requires patch wampclusters, and drain patch of the WampService or WampProcedure"
	}
	var status apierrors.APIStatus
	if !errors.As(err, &status) && isNetworkError(err) {
		return "cannot connect to the API server: " + text
	}
	return text
}
