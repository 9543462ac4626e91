package snapshot

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/config"
)

const fullRealm = withTicket + `, http: {}, eventHistory: [{uri: t}], anonymous: {role: r},
 roles: [{name: r, permissions: [{uri: a, allow: [call]}], authorizer: {procedure: may}}],
 authenticators: [{methods: [ticket], procedure: login}], tokens: [{issuer: "https://a.test/", audience: a, role: r}],
 webhooks: [{name: h, uri: t, url: "https://a.test/", headers: [{name: A, value: b}]}]`

var awkwardTexts = []string{
	"", "shop", "shop", "shop", "ticket", "null", "~", "no", "0o17", "1_0", "1e3", ".inf", "2001-01-01", "<<", "=", "*a", "!!x", "%", "'", `"`, `\`, "a: b", " #",
	"\n", "\n\n", "\r", "\t", " a\n", "\n---\nkind: X\n", "\n...\n", "\u2028---\u2028", "\x00", "\x7f", "\u0085", "\u009f", "\u00a0", "\ufeff", "\uffff", "😀",
	v1alpha1.IssuerKeysName, v1alpha1.SnapshotHeader, strings.Repeat("&", 200), strings.Repeat("a  ", 70),
}

// mutations returns a random change for each field below v, so that new fields of the API are covered too.
func mutations(rnd *rand.Rand, v reflect.Value) (all []func()) {
	switch v.Kind() {
	case reflect.Struct:
		for _, field := range v.Fields() {
			all = append(all, mutations(rnd, field)...)
		}
	case reflect.Pointer:
		if v.IsNil() {
			return []func(){func() { v.Set(reflect.New(v.Type().Elem())) }}
		}
		all = append(mutations(rnd, v.Elem()), v.SetZero)
	case reflect.Slice:
		element := reflect.Zero(v.Type().Elem())
		for i := range v.Len() {
			element = v.Index(i)
			all = append(all, mutations(rnd, element)...)
		}
		all = append(all, func() { v.Set(reflect.Append(v, element)) })
	case reflect.String:
		text := awkwardTexts[rnd.IntN(len(awkwardTexts))]
		all = append(all, func() { v.SetString(text) }, func() { v.SetString(v.String() + text) })
	case reflect.Int32, reflect.Int64:
		all = append(all, func() { v.SetInt([]int64{-1, 0, 1, 1e6, math.MaxInt32}[rnd.IntN(5)]) })
	case reflect.Bool:
		all = append(all, func() { v.SetBool(!v.Bool()) })
	}
	return all
}

func mutate(rnd *rand.Rand, spec any) {
	for range 1 + rnd.IntN(2) {
		all := mutations(rnd, reflect.ValueOf(spec).Elem())
		all[rnd.IntN(len(all))]()
	}
}

// The realm and the procedure of the namespace shop are served as declared, whatever objects other namespaces contain. The generated
// objects bypass CRD validation, so the property does not depend on it.
func TestGeneratedTenantsStopNoOther(t *testing.T) {
	t.Parallel()
	for _, seed := range testrun.Seeds(t, 0, 60, 60) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			testrun.ReplayOnFailure(t, seed)
			rnd := rand.New(rand.NewPCG(seed, 0))
			realms, procedures := generateTenants(t, rnd)
			s := new(Compiler).Compile(sharedCluster(), realms, procedures, nil)
			s.Resolve("salt", generateSecrets(rnd, s))
			docs := load(t, s)
			expect(t, s, tenantKey("shop"), ReasonAccepted)
			expect(t, s, key(v1alpha1.KindWampProcedure, "shop", "p"), ReasonAccepted)
			if values, _ := docs.Secret("shop", "s"); string(values["k"]) != "ticket" {
				t.Errorf("the ticket of shop is %q, want \"ticket\"", values["k"])
			}
			checkServed(t, docs, realms)
		})
	}
}

func generateTenants(t *testing.T, rnd *rand.Rand) ([]v1alpha1.WampRealm, []v1alpha1.WampProcedure) {
	realms := []v1alpha1.WampRealm{tenant(t, "shop", withTicket)}
	realms[0].ObjectMeta = meta("shop", "shop", 2) // make shop the oldest realm, so that it wins conflicts
	procedures := []v1alpha1.WampProcedure{procedure("shop", "p", "shop", "p", 1)}
	for i := range 8 {
		name := fmt.Sprint("tenant", i)
		r, p := tenant(t, name, fullRealm), procedure(name, "p", []string{name, name, "shop"}[rnd.IntN(3)], "p", 2)
		if rnd.IntN(2) == 0 {
			p.Spec.Invoke, p.Spec.HTTP = v1alpha1.InvokeRandom, &v1alpha1.HTTPService{URL: "https://a.test/"}
		}
		if rnd.IntN(16) == 0 {
			r.Spec.Authenticators[0].Realm = "shop"
		}
		r.Default()
		mutate(rnd, &r.Spec)
		mutate(rnd, &p.Spec)
		realms, procedures = append(realms, r), append(procedures, p)
	}
	return realms, procedures
}

func generateSecrets(rnd *rand.Rand, s *Snapshot) Secrets {
	secrets, references := Secrets{}, s.References()
	large := rnd.IntN(12) == 0
	for _, name := range sortedNames(references) {
		secrets[name] = Secret{Values: map[string][]byte{}}
		for _, key := range references[name] {
			value := []byte(awkwardTexts[rnd.IntN(len(awkwardTexts))])
			if large {
				value = make([]byte, rnd.IntN(600000))
			}
			if name.Namespace == "shop" {
				value = []byte("ticket")
			}
			// Fill only the original Secret names and keys, because the randomly mutated ones would not exist in Kubernetes.
			if name.Name == v1alpha1.IssuerKeysName || name.Name == "s" && key == "k" {
				secrets[name].Values[key] = value
			}
		}
	}
	return secrets
}

// checkServed checks that the routers get the declared realms unchanged, that these compile, and that no other namespace uses or declares a
// procedure of the realm shop.
func checkServed(t *testing.T, docs *config.Documents, declared []v1alpha1.WampRealm) {
	router.OutgoingProblems(docs)
	for _, got := range docs.Realms {
		auth.CompileWith(got, auth.Options{Secret: docs.Secret})
		want := declared[slices.IndexFunc(declared, func(r v1alpha1.WampRealm) bool { return r.Name == got.Name })].DeepCopy()
		want.Default()
		want.Spec.AuthGrants, want.Spec.ProcedureNamespaces = nil, nil
		// Expect the authenticators in the realm shop to be removed, because shop has no authGrants.
		want.Spec.Authenticators = slices.DeleteFunc(want.Spec.Authenticators, func(a v1alpha1.Authenticator) bool { return a.Realm == "shop" })
		if len(want.Spec.Authenticators) == 0 {
			want.Spec.Authenticators = nil
		}
		for i, a := range want.Spec.Authenticators {
			want.Spec.Authenticators[i].Methods = slices.Compact(a.Methods) // the snapshot lists a repeated method once
		}
		for i := range want.Spec.Roles {
			if role := &want.Spec.Roles[i]; role.Authorizer != nil && role.Authorizer.Realm == "shop" {
				role.Authorizer = nil
			}
		}
		if !reflect.DeepEqual(got.Spec, want.Spec) {
			t.Errorf("routers read %+v, want %+v", got.Spec, want.Spec)
		}
		if slices.ContainsFunc(got.Spec.Authenticators, func(a v1alpha1.Authenticator) bool { return a.Realm == "shop" }) ||
			cmp.Or(got.Spec.Roles[0].Authorizer, &v1alpha1.Authorizer{}).Realm == "shop" {
			t.Errorf("%s calls a procedure of shop", got.Name)
		}
	}
	for _, p := range docs.Procedures {
		if p.Spec.Realm == "shop" && p.Namespace != "shop" {
			t.Errorf("%s declares a procedure of shop", p.Namespace)
		}
	}
}
