package snapshot

import (
	"cmp"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/types"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// reference is a value in a Secret that a principal, a webhook or an HTTP service needs.
type reference struct {
	secret types.NamespacedName
	key    string
	// authid and method are the principal and the authentication method that need the value, for messages.
	authid, method string
	// isSCRAMKey is true if the value must be a SCRAM key: 32 bytes in base64 or hex.
	isSCRAMKey bool
	// issuer is the URL of a token issuer if the value holds that issuer's public keys. It is empty for other values.
	issuer string
	// source says where to fetch the issuer's keys, if the user has not provided them in a Secret.
	source IssuerSource
	// failureText names the webhook or HTTP service that fails without the value. It is empty for log-ins.
	failureText string
	// header is true if the value is sent as an HTTP header, and url is true if it is the URL of HTTP requests.
	header, url bool
}

// IssuerSource says where to fetch the public keys of a token issuer. It has the same fields as issuers.Source.
type IssuerSource struct{ Issuer, CertificateAuthority, DiscoveryURL string }

// isFetchedFromIssuer reports whether the value is a key set that the operator fetches from a token issuer, instead of a value in a
// user's Secret.
func (r reference) isFetchedFromIssuer() bool { return r.secret.Name == v1alpha1.IssuerKeysName }

// references returns the Secret values and issuer keys that a realm's principals, token issuers and webhooks need, in that
// order.
func references(realm *v1alpha1.WampRealm) (refs []reference) {
	for i := range realm.Spec.Principals {
		p := &realm.Spec.Principals[i]
		add := func(ref v1alpha1.SecretKeyReference, method string, isSCRAMKey bool) {
			refs = append(refs, reference{
				secret: types.NamespacedName{Namespace: realm.Namespace, Name: ref.Name},
				key:    ref.Key, authid: p.AuthID, method: method, isSCRAMKey: isSCRAMKey,
			})
		}
		if c := p.Ticket; c != nil {
			add(c.SecretRef, "ticket", false)
		}
		if c := p.WampCRA; c != nil {
			add(c.SecretRef, "wampcra", false)
		}
		if c := p.HTTP; c != nil {
			for _, s := range c.Signatures {
				add(s.SecretRef, "http", false)
			}
		}
		if c := p.SCRAM; c != nil {
			add(c.StoredKeyRef, "scram", true)
			add(c.ServerKeyRef, "scram", true)
		}
		if p.ServiceAccount != nil {
			add(v1alpha1.ServiceAccountKeys(), "the token of a ServiceAccount", false)
		}
	}
	for i := range realm.Spec.Tokens {
		t := &realm.Spec.Tokens[i]
		keysRef := t.KeysPlace()
		refs = append(refs, reference{
			secret: types.NamespacedName{Namespace: realm.Namespace, Name: keysRef.Name}, key: keysRef.Key, issuer: t.Issuer,
			source: IssuerSource{t.Issuer, t.CertificateAuthority, t.DiscoveryURL},
		})
	}
	return append(refs, targetReferences(realm.Namespace, webhookTargets(realm))...)
}

// Issuers returns the token issuers whose keys the operator must fetch for the accepted realms. The result is indexed by the
// Secret name and the data key under which the keys go into the credentials file.
func (s *Snapshot) Issuers() map[types.NamespacedName]map[string]IssuerSource {
	all := map[types.NamespacedName]map[string]IssuerSource{}
	for _, refs := range s.references {
		for _, r := range refs {
			if !r.isFetchedFromIssuer() {
				continue
			}
			if all[r.secret] == nil {
				all[r.secret] = map[string]IssuerSource{}
			}
			all[r.secret][r.key] = r.source
		}
	}
	return all
}

// References maps each Secret that the accepted objects refer to, to its referenced keys. The keys are sorted and unique.
func (s *Snapshot) References() map[types.NamespacedName][]string { return secretKeys(s.items) }

func secretKeys(items []*item) map[types.NamespacedName][]string {
	keys := map[types.NamespacedName][]string{}
	for _, o := range items {
		for _, r := range o.references {
			keys[r.secret] = append(keys[r.secret], r.key)
		}
	}
	for name, list := range keys {
		slices.Sort(list)
		keys[name] = slices.Compact(list)
	}
	return keys
}

func sortedNames[V any](m map[types.NamespacedName]V) []types.NamespacedName {
	return slices.SortedFunc(maps.Keys(m), func(a, b types.NamespacedName) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
	})
}
