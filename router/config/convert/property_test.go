package convert

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/config"
)

type object = map[string]any

// model is a generated configuration that can predict the access decisions of its original router.
type model interface {
	configuration() any
	// allows reports whether the original router allows a request. realm is the realm's name after the conversion.
	allows(c modelClient, realm, action, uri string) bool
}

// modelClient is a client with its network location and credentials.
type modelClient struct {
	outside        bool   // true if the client is neither on the router's machine nor in its private network
	authority      string // the CA that issued the client's certificate
	authID, secret string // empty for anonymous clients
	method         string
}

var probedURIs = []string{"a", "a.b", "a.bc", "a.b.c", "a.b.x", "a.c.x", "a.b.c.x", "a.b.x.c", "b", "B.c.x", "wamp.session.kill", "wamp.session.count"}

// disruptingURIs are the meta procedures besides wamp.session.kill that can disrupt other sessions.
var disruptingURIs = []string{
	"wamp.session.kill_all", "wamp.session.kill_by_authid", "wamp.session.rebalance",
	"wamp.registration.remove_callee", "wamp.registration.switchover", "wamp.registration.find_callees", "wamp.subscription.remove_subscriber",
}

func pick[T any](rnd *rand.Rand, from ...T) T { return from[rnd.IntN(len(from))] }

func TestGeneratedConfigurationsOpenNothing(t *testing.T) {
	t.Parallel()
	for name, generate := range map[string]func(*rand.Rand) model{"Crossbar": generateNode, "Bondy": generateBondy, "nexus": generateNexus} {
		t.Run(name, func(t *testing.T) {
			allowed := 0
			seeds := testrun.Seeds(t, 15, 150, 150)
			for _, seed := range seeds {
				source := generate(rand.New(rand.NewPCG(seed, 0)))
				text, err := json.Marshal(source.configuration())
				if err != nil {
					t.Fatal(err)
				}
				result, docs := converted(t, string(text))
				n, err := compareAccess(source, docs)
				if allowed += n; err != nil {
					t.Fatalf("%s\nthe result allows more than the source: %v\n%s\n%s", testrun.Replay(t, seed), err, text, result.Documents)
				}
			}
			if allowed < len(seeds) {
				t.Errorf("the results allow only %d requests, want at least one for each seed", allowed)
			}
		})
	}
}

// compareAccess returns how many of the probed requests the converted documents allow. It fails if they allow a request that the
// source denies.
func compareAccess(source model, docs *config.Documents) (allowed int, err error) {
	for _, realm := range docs.Realms {
		rules := auth.Compile(realm)
		for c, role := range admittedClients(docs, realm) {
			for _, uri := range slices.Concat(probedURIs, disruptingURIs) {
				for name, action := range routerActions {
					if !rules.Role(role).Allows(action, uri) {
						continue
					}
					if allowed++; !source.allows(c, realm.Spec.Realm, string(name), uri) {
						return 0, fmt.Errorf("%+v may %s %s in %s", c, name, uri, realm.Spec.Realm)
					}
				}
			}
		}
	}
	return allowed, nil
}

// admittedClients returns the least privileged clients that can join the converted realm with the source's secrets, each with its
// role.
func admittedClients(docs *config.Documents, realm *v1alpha1.WampRealm) map[modelClient]string {
	cluster := docs.Cluster.Spec
	// A NetworkPolicy keeps no client out where it is not enforced.
	guest := modelClient{outside: true, method: "anonymous"}
	if tls := cluster.Listener.TLS; tls != nil && tls.ClientAuth == v1alpha1.ClientAuthRequire {
		guest.authority = authorityOf(int(cluster.Listener.Port))
	}
	all := map[modelClient]string{}
	if a := realm.Spec.Anonymous; a != nil {
		all[guest] = a.Role
	}
	for _, p := range realm.Spec.Principals {
		add := func(method string, ref v1alpha1.SecretKeyReference, salt *v1alpha1.CRASalt) {
			values, _ := docs.Secret("", ref.Name)
			for _, secret := range sourceSecrets {
				stored := secret
				if salt != nil {
					stored, _ = auth.DeriveCRA(secret, *salt) // cannot fail, because parsing the documents validated the salt
				}
				if stored == string(values[ref.Key]) {
					all[modelClient{guest.outside, guest.authority, p.AuthID, secret, method}] = p.Role
				}
			}
		}
		if p.Ticket != nil {
			add("ticket", p.Ticket.SecretRef, nil)
		}
		if p.WampCRA != nil {
			add("wampcra", p.WampCRA.SecretRef, p.WampCRA.Salted)
		}
	}
	return all
}

var sourceSecrets = []string{"one", "two"}

// authorityOf returns the name of the CA file for a port that requires client certificates.
func authorityOf(port int) string { return fmt.Sprint("ca", port%2, ".crt") }
