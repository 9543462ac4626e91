package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/cmd/internal/clientcmd"
	"github.com/wamp-operator/wamp-operator/cmd/internal/connection"
	"github.com/wamp-operator/wamp-operator/cmd/internal/kube"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/internal/phrase"
	wamp "github.com/wamp-operator/wamp-operator/router/client"
)

// realmCommands returns the wamp program's client commands that are useful over a port forward. For listings such as
// procedures and top, the plugin has its own commands, which read the routers' admin ports.
func realmCommands(p *plugin) []*cobra.Command {
	e := &realmConnector{plugin: p}
	all := clientcmd.Commands("kubectl wamp", &clientcmd.LeadingArg{Placeholder: "CLUSTER", Example: "demo", Complete: p.completeClusters}, e.connect,
		"call", "register", "publish", "subscribe", "rebalance", "switchover", "bench")
	for _, cmd := range all {
		cmd.GroupID = realmGroup
		p.realmFlag(cmd, &e.target.Realm, "realm to join; can be omitted if the cluster has only one")
		e.target.LoginFlags(cmd)
		cmd.Long += `

It connects to a router through the API server. Without --authid it joins anonymously. With
--authid it reads the secret from the Secret that the WampRealm refers to, or prompts for it.`
		switch cmd.Name() {
		case "call":
			cmd.ValidArgsFunction = p.completeURIs
		case "switchover":
			cmd.ValidArgsFunction = p.completeURIsAndServices
			clientcmd.CompleteFlagWith(cmd, "service", p.completeServices)
		case "bench":
			cmd.ValidArgsFunction = p.completeURIs
			addJobFlags(cmd, e)
		}
	}
	return all
}

// realmConnector connects a client command to the WampCluster and realm that its command line selects.
type realmConnector struct {
	plugin *plugin
	target connection.Target
	access *realmAccess // resolved for the first connection, then reused
}

// connect implements clientcmd.Connect.
func (c *realmConnector) connect(cmd *cobra.Command, configure func(*wamp.Config)) (*wamp.Client, error) {
	d, err := c.resolve(cmd)
	if err != nil {
		return nil, err
	}
	cfg, err := d.config()
	if err != nil {
		return nil, err
	}
	configure(&cfg)
	return connection.Dial(cmd, cfg)
}

// realmAccess holds the router pods and credentials for joining one realm of a WampCluster.
type realmAccess struct {
	kube    *kubeSession
	cluster *v1alpha1.WampCluster
	// routers lists the router pods, the ready ones first. The others are included because they may be ready by the time of
	// a reconnect.
	routers    []corev1.Pod
	ready      int
	target     connection.Target
	secret     string // the log-in secret, unless --secret-file is set
	nextRouter int
}

func (c *realmConnector) resolve(cmd *cobra.Command) (*realmAccess, error) {
	if c.access != nil {
		return c.access, nil
	}
	s, err := c.plugin.connect(c.plugin)
	if err != nil {
		return nil, err
	}
	d := &realmAccess{kube: s, target: c.target, nextRouter: rand.IntN(v1alpha1.MaxReplicas)}
	name := types.NamespacedName{Namespace: s.namespace, Name: cmd.Flags().Arg(0)}
	if d.cluster, err = s.Get(cmd.Context(), name); err != nil {
		return nil, err
	}
	pods, err := s.Pods(cmd.Context(), name)
	if err != nil {
		return nil, err
	}
	for _, pod := range pods {
		if isReady(&pod) {
			d.routers = slices.Insert(d.routers, d.ready, pod)
			d.ready++
		} else {
			d.routers = append(d.routers, pod)
		}
	}
	if d.ready == 0 {
		return nil, &clientcmd.UnreachableError{Err: fmt.Errorf("WampCluster %s has no ready routers: see kubectl wamp status %s", name.Name, name.Name)}
	}
	realm, err := d.realm(cmd.Context(), name)
	if err != nil {
		return nil, err
	}
	if err := d.resolveCredentials(cmd, realm); err != nil {
		return nil, err
	}
	c.access = d
	return d, nil
}

func isReady(p *corev1.Pod) bool {
	return p.DeletionTimestamp == nil && slices.ContainsFunc(p.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
}

// realm returns the WampRealm that --realm selects, or the cluster's only one. It returns nil without an error if --realm
// matches none, because the WampRealm may be in a namespace that the user cannot list.
func (a *realmAccess) realm(ctx context.Context, cluster types.NamespacedName) (*v1alpha1.WampRealm, error) {
	all, err := a.kube.Realms(ctx, cluster)
	if err != nil && a.target.Realm == "" {
		return nil, err
	}
	// Use a WampRealm that is not accepted, such as the loser of a name conflict, only if no other matches.
	served := slices.DeleteFunc(slices.Clone(all), func(r v1alpha1.WampRealm) bool {
		return meta.IsStatusConditionFalse(r.Status.Conditions, v1alpha1.ConditionAccepted) || a.target.Realm != "" && r.Spec.Realm != a.target.Realm
	})
	if len(served) > 0 {
		all = served
	}
	names := make([]string, 0, len(all))
	for i := range all {
		if all[i].Spec.Realm == a.target.Realm || a.target.Realm == "" && len(all) == 1 {
			a.target.Realm = all[i].Spec.Realm
			return &all[i], nil
		}
		names = append(names, all[i].Spec.Realm)
	}
	slices.Sort(names)
	switch {
	case a.target.Realm != "":
		return nil, nil
	case len(names) == 0:
		return nil, fmt.Errorf("no WampRealm refers to WampCluster %s: clients cannot join", cluster.Name)
	}
	return nil, fmt.Errorf("WampCluster %s has several realms: choose with --realm: %s", cluster.Name, strings.Join(names, ", "))
}

// resolveCredentials picks the principal's authentication method unless --method is set. If the method needs a secret and
// --secret-file is unset, it reads the principal's Secret, or else prompts.
func (a *realmAccess) resolveCredentials(cmd *cobra.Command, realm *v1alpha1.WampRealm) error {
	if realm == nil {
		realm = &v1alpha1.WampRealm{Spec: v1alpha1.WampRealmSpec{Anonymous: &v1alpha1.AnonymousAccess{}}}
	}
	var principal v1alpha1.Principal
	var names []string
	for _, p := range realm.Spec.Principals {
		names = append(names, p.AuthID)
		if p.AuthID == a.target.AuthID {
			principal = p
		}
	}
	if a.target.Method == "" && a.target.AuthID != "" {
		a.target.Method = methodOf(&principal)
	}
	if a.target.Method == "" && a.target.AuthID == "" && !allowsAnonymous(realm) {
		text := fmt.Sprintf("realm %s does not allow anonymous clients: set --authid", a.target.Realm)
		if len(names) > 0 {
			text += ", one of " + phrase.AtMost(names, 10)
		}
		return errors.New(text)
	}
	if a.target.SecretFile != "" || slices.Contains([]string{"", "anonymous", "tls"}, a.target.Method) {
		return nil
	}
	err := errors.New("the WampRealm does not refer to a Secret with it")
	if ref := clientSecretRef(&principal, a.target.Method); ref != nil {
		if a.secret, err = a.readSecret(cmd.Context(), realm.Namespace, ref); err == nil {
			return nil
		}
	}
	if !connection.StdinIsTerminal(cmd) {
		return fmt.Errorf("reading the secret of %s (use --secret-file instead): %w", a.target.AuthID, err)
	}
	a.secret, err = connection.PromptForSecret(cmd, a.target.AuthID)
	return err
}

func allowsAnonymous(realm *v1alpha1.WampRealm) bool {
	return realm.Spec.Anonymous != nil || slices.ContainsFunc(realm.Spec.Authenticators, func(a v1alpha1.Authenticator) bool {
		return slices.Contains(a.Methods, v1alpha1.AuthAnonymous)
	})
}

// methodOf returns an authentication method that the principal supports, or "". It prefers the methods whose client secret
// can be read from a Kubernetes Secret.
func methodOf(p *v1alpha1.Principal) string {
	switch {
	case clientSecretRef(p, "wampcra") != nil:
		return "wampcra"
	case p.Ticket != nil:
		return "ticket"
	case p.SCRAM != nil:
		return "scram"
	case p.WampCRA != nil:
		return "wampcra"
	case p.Cryptosign != nil:
		return "cryptosign"
	case p.Certificate != nil:
		return "tls"
	}
	return ""
}

// clientSecretRef returns the Secret key that holds the value with which the principal logs in by method, or nil. It returns
// nil for salted WAMP-CRA: the Secret holds a derived key, but the client needs the password.
func clientSecretRef(p *v1alpha1.Principal, method string) *v1alpha1.SecretKeyReference {
	switch {
	case method == "ticket" && p.Ticket != nil:
		return &p.Ticket.SecretRef
	case method == "wampcra" && p.WampCRA != nil && p.WampCRA.Salted == nil:
		return &p.WampCRA.SecretRef
	}
	return nil
}

func (a *realmAccess) readSecret(ctx context.Context, namespace string, ref *v1alpha1.SecretKeyReference) (string, error) {
	var secret corev1.Secret
	if err := a.kube.Client.Get(ctx, client.ObjectKey{Namespace: namespace, Name: ref.Name}, &secret); err != nil {
		return "", err
	}
	value := strings.TrimSpace(string(secret.Data[ref.Key]))
	if value == "" {
		return "", fmt.Errorf("the Secret %s/%s has no key %s", namespace, ref.Name, ref.Key)
	}
	return value, nil
}

// config returns a client configuration that reaches the routers through port forwards. Each call puts the next ready router
// first, which spreads the connections.
func (a *realmAccess) config() (wamp.Config, error) {
	at, scheme := a.target, "tcp"
	if a.cluster.Spec.Listener.TLS != nil {
		scheme = "tcps"
	}
	a.nextRouter++
	for i := range a.routers {
		pod := a.routers[i].Name
		if i < a.ready {
			pod = a.routers[(a.nextRouter+i)%a.ready].Name
		}
		at.Addresses = append(at.Addresses, scheme+"://"+net.JoinHostPort(pod, strconv.Itoa(int(resource.ClientPort(a.cluster)))))
	}
	cfg, err := at.Config(func() (string, error) { return a.secret, nil })
	if err != nil {
		return cfg, err
	}
	cfg.NetDial = a.dial
	cfg.RedialAfter = 500 * time.Millisecond // any router will do, so try the next if one is slow
	if cfg.TLS == nil {
		cfg.TLS = &tls.Config{}
	}
	// Skip verification: the API server and kubelet already guarantee that the connection reaches the pod, and the
	// certificate is issued for the names that other clients use.
	cfg.TLS.InsecureSkipVerify = true
	return cfg, nil
}

// dial opens a port forward to a router. The host part of address is the name of the router's pod.
func (a *realmAccess) dial(ctx context.Context, _, address string) (net.Conn, error) {
	pod, text, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	port, err := strconv.Atoi(text)
	if err != nil {
		return nil, err
	}
	c, err := a.kube.Dial(ctx, a.cluster.Namespace, pod, port)
	if err != nil {
		return nil, err
	}
	return kube.WithDeadlines(c), nil
}
