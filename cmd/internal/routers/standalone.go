package routers

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/cmd/internal/connection"
	"github.com/wamp-operator/wamp-operator/internal/redact"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// Standalone are routers that are known by their administration addresses. It is safe for concurrent use.
type Standalone struct {
	// byAddress has the addresses without their passwords, because they are printed.
	byAddress Readers

	mu sync.Mutex
	// names has the name that each address last answered with, so that a router keeps it while it is down.
	names map[string]string
}

// NewStandalone returns the routers at these addresses, each HOST:PORT or an HTTP URL. Each request has the token that
// tokenFile then holds, unless that name is empty. Close it.
func NewStandalone(addresses []string, tokenFile string) (*Standalone, error) {
	token, err := connection.AdminToken(tokenFile)
	if err != nil {
		return nil, err
	}
	s := &Standalone{byAddress: Readers{}, names: map[string]string{}}
	rejected := "the router requires the token of its admin.tokenFile: pass it with --admin-token-file"
	if token != nil {
		rejected = "the router refused the token: it differs from that in the router's admin.tokenFile"
	}
	for _, address := range rejoinPasswords(addresses) {
		base := strings.TrimSuffix(address, "/")
		if !strings.Contains(base, "://") {
			base = "http://" + base
		}
		parsed, err := url.Parse(base)
		if err != nil || parsed.Host == "" || parsed.Scheme != "http" && parsed.Scheme != "https" {
			return nil, fmt.Errorf("%q is not the address of an administration port: write HOST:PORT, such as router-0:9090", redact.Address(address))
		}
		s.byAddress[redact.Address(address)] = NewReader(Port{URL: base, Token: token, Rejected: rejected})
	}
	return s, nil
}

// rejoinPasswords joins the entries that --admin has split at a comma in a password.
func rejoinPasswords(addresses []string) []string {
	if slices.ContainsFunc(addresses, func(address string) bool { return strings.Contains(address, ",") }) {
		return addresses // the commas were quoted
	}
	return redact.Split(strings.Join(addresses, ","))
}

// Close ends the connections.
func (s *Standalone) Close() { s.byAddress.Close() }

// Outline asks the routers for their names. It returns their readers, and a cluster with their addresses and
// their states without procedures. A router that has never answered is named by its address. The error is that no
// router answers.
func (s *Standalone) Outline(ctx context.Context) (*Cluster, Readers, error) {
	states, trouble := ask(s.byAddress, func(r *Reader) (*v1alpha1.RouterState, error) {
		state := &v1alpha1.RouterState{}
		err := r.get(ctx, "/v1/state", url.Values{"procedures": {"none"}}, state)
		if errors.Is(err, errUnknownPath) || err == nil && state.Router == nil {
			err = errors.New("this is not the administration port of a router")
		}
		return state, err
	})
	addresses := slices.Sorted(maps.Keys(s.byAddress))
	if len(states) == 0 {
		return nil, nil, fmt.Errorf("no router responds; %s: %s", addresses[0], trouble[addresses[0]])
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	c := &Cluster{Addresses: map[string]string{}, Trouble: map[string]string{}, States: map[string]*v1alpha1.RouterState{}}
	readers := Readers{}
	replicas := len(addresses)
	for _, address := range addresses {
		if state := states[address]; state != nil {
			s.names[address] = state.Router.Replica
			replicas = max(replicas, len(state.Router.Members))
		}
		name := s.names[address]
		if name == "" {
			name = address
		} else if readers[name] != nil {
			name += "@" + address
		}
		c.Addresses[name] = address
		readers[name] = s.byAddress[address]
		if state := states[address]; state != nil {
			c.States[name] = state
		}
		if why := trouble[address]; why != "" {
			c.Trouble[name] = why
		}
	}
	c.Object.Spec.Replicas = new(int32(replicas))
	return c, readers, nil
}

// StandaloneProblems returns what view.JudgeStandalone finds in a cluster without Kubernetes.
func (c *Cluster) StandaloneProblems() []view.Problem {
	return view.JudgeStandalone(c.States, int(c.Replicas())-len(c.Addresses))
}

// Look reads the state of the routers, with the undeclared procedures that are selected.
func (s *Standalone) Look(ctx context.Context, selection view.Selection) (*Cluster, Readers, error) {
	c, readers, err := s.Outline(ctx)
	if err != nil {
		return nil, nil, err
	}
	readers.Look(ctx, c, selection)
	readers.heard(c).Attach(ctx, c)
	return c, readers, nil
}

// Attach reads into c the realms, procedures and services of the first router that reports them.
func (all Readers) Attach(ctx context.Context, c *Cluster) {
	accepted := []metav1.Condition{{Type: v1alpha1.ConditionAccepted, Status: metav1.ConditionTrue}}
	for _, name := range slices.SortedFunc(maps.Keys(all), CompareNames) {
		var served view.Declarations
		if all[name].get(ctx, "/v1/declarations", nil, &served) != nil {
			continue
		}
		c.Object.Name = served.Cluster
		for _, realm := range served.Realms {
			c.Realms = append(c.Realms, v1alpha1.WampRealm{Spec: v1alpha1.WampRealmSpec{Realm: realm}})
		}
		c.Procedures = served.Procedures
		for i := range c.Procedures {
			c.Procedures[i].Status.Conditions = accepted
		}
		c.Services = served.Services
		for i := range c.Services {
			c.Services[i].Status.Conditions = accepted
		}
		return
	}
	c.Partial = "The declared procedures and services are not known: routers before 0.4.0 do not report them"
}
