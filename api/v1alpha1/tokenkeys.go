package v1alpha1

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
)

// IssuerKeysName is the name of a pseudo-Secret in the routers' credentials, which holds the public keys that the operator
// has fetched from token issuers. It is not a valid Kubernetes name, so it cannot collide with a real Secret.
const IssuerKeysName = "keys of token issuers"

// serviceAccountKeys is the data key under which the pseudo-Secret IssuerKeysName stores the ServiceAccountIssuer.
const serviceAccountKeys = "ServiceAccounts"

// KeysPlace returns the Secret key in which routers find the issuer's public keys. It is keysRef if that is set, or else an
// entry of the pseudo-Secret IssuerKeysName.
func (t *TokenIssuer) KeysPlace() SecretKeyReference {
	switch {
	case t.KeysRef != nil:
		return *t.KeysRef
	case t.CertificateAuthority == "" && t.DiscoveryURL == "":
		return SecretKeyReference{Name: IssuerKeysName, Key: t.Issuer}
	}
	// Realms with different CAs or discovery URLs for the same issuer must not share its keys.
	trusted := sha256.Sum256([]byte(t.CertificateAuthority + t.DiscoveryURL))
	return SecretKeyReference{Name: IssuerKeysName, Key: t.Issuer + " " + hex.EncodeToString(trusted[:8])}
}

// ServiceAccountKeys returns where routers find the ServiceAccountIssuer.
func ServiceAccountKeys() SecretKeyReference {
	return SecretKeyReference{Name: IssuerKeysName, Key: serviceAccountKeys}
}

// ServiceAccountIssuer holds the data with which routers verify ServiceAccount tokens: a JSON Web Key Set, the issuer, and
// the WampCluster's audience.
// +kubebuilder:object:generate=false
type ServiceAccountIssuer struct {
	Issuer   string            `json:"issuer"`
	Audience string            `json:"audience"`
	Keys     []json.RawMessage `json:"keys"`
}

// ServiceAccountAudience returns the audience that ServiceAccount tokens need for a WampCluster.
func ServiceAccountAudience(namespace, cluster string) string {
	return cluster + "." + namespace + ".svc"
}
