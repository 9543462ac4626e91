package snapshot

import (
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/config"
)

func TestObjectsThatRoutersRefuse(t *testing.T) {
	t.Parallel()
	const roles = `roles: [{name: r, permissions: [{uri: a, allow: [call]}, {uri: b, allow: [call, `
	realms := []v1alpha1.WampRealm{
		tenant(t, "plain", `http: {}, webhooks: [{name: h, uri: t, url: "https://a.test"}], `+roles+`publish]}]}]`),
		tenant(t, "hook", `webhooks: [{name: h, uri: t, urlSecretRef: {name: s, key: k}}]`),
		tenant(t, "token", `tokens: [{issuer: "https://a.test", audience: a, role: r, audienceClaim: client_id}]`),
		tenant(t, "action", roles+`disclose]}]}]`),
	}
	procedures := []v1alpha1.WampProcedure{procedure("plain", "callee", "plain", "a", 1), procedure("plain", "service", "plain", "b", 1)}
	procedures[1].Spec.Invoke = v1alpha1.InvokeRandom
	procedures[1].Spec.HTTP = &v1alpha1.HTTPService{HTTPTarget: realms[1].Spec.Webhooks[0].HTTPTarget}
	for problem, offender := range map[v1alpha1.RouterRefusedField]string{
		{Path: "spec.webhooks[3].urlSecretRef", Unknown: true}:             "hook",
		{Path: "spec.tokens[0].audienceClaim", Unknown: true}:              "token",
		{Path: "spec.http.url"}:                                            "service",
		{Path: "spec.roles[0].permissions[1].allow[1]", Value: "disclose"}: "action",
		{Path: "spec.egress", Unknown: true}:                               "",
		{Path: "spec.realm", Value: "other"}:                               "",
	} {
		in, store := sharedCluster(), NewStore()
		name := client.ObjectKeyFromObject(in.Cluster)
		state := v1alpha1.RouterDocumentsState{RefusedFields: []v1alpha1.RouterRefusedField{problem, {Path: "metadata.name"}}}
		in.Unsupported = store.AppendUnsupported(store.AppendUnsupported(nil, name, state), name, state)
		if len(in.Unsupported) != 1 {
			t.Fatalf("%v: Unsupported = %v, want one entry", problem, in.Unsupported)
		}
		s := compile(new(Compiler), in, realms, procedures)
		load(t, s)
		for key := range s.Entries {
			if key.Name == offender {
				expect(t, s, key, ReasonUnsupported, "upgrade the routers")
			} else {
				expect(t, s, key, ReasonAccepted)
			}
		}

		all := compile(new(Compiler), sharedCluster(), realms, procedures)
		store.Publish(name, all)
		state.Hash = all.Hash
		in.Unsupported = store.AppendUnsupported(nil, name, state)
		if compile(new(Compiler), in, realms, procedures).Hash != all.Hash {
			t.Errorf("%v: an object that the router serves is left out", problem)
		}
	}
}

// laterSpecs maps fields of a WampRealm that a later release might add to the operator's description of them.
var laterSpecs = map[string]string{
	"roles: [{name: r, quota: 1}]": "the field spec.roles.quota",
	"dialect: Later":               "the value of spec.dialect",
}

// routerError returns the error with which a router refuses a WampRealm with the given fields.
func routerError(t *testing.T, spec string) error {
	t.Helper()
	_, err := config.ParseDocuments("snapshot.yaml", []byte(
		"{apiVersion: wamp-operator.io/v1alpha1, kind: WampRealm, metadata: {name: a}, spec: {clusterRef: {name: c}, realm: a, "+spec+"}}"))
	if err == nil {
		t.Fatalf("the router accepts %s, want an error", spec)
	}
	return err
}

func TestErrorsOfTheRouterAreUnderstood(t *testing.T) {
	t.Parallel()
	for spec, want := range laterSpecs {
		err := routerError(t, spec)
		got := NewStore().AppendUnsupported(nil, client.ObjectKey{}, v1alpha1.RouterDocumentsState{RefusedFields: config.RefusedFields(err)})
		if len(got) != 1 || got[0].String() != want {
			t.Errorf("%v: unsupported features = %v, want %s", err, got, want)
		}
	}
}
