package v1alpha1

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
)

// IssuerKeysName is the name of the document, among the credentials of the routers, with the keys that the
// operator has read from token issuers. Kubernetes allows no Secret with this name.
const IssuerKeysName = "keys of token issuers"

// serviceAccountKeys is the key of the ServiceAccountIssuer in that document.
const serviceAccountKeys = "ServiceAccounts"

// KeysPlace returns where routers find the keys of the issuer: in the Secret that keysRef names, or among
// those that the operator has read.
func (t *TokenIssuer) KeysPlace() SecretKeyReference {
	switch {
	case t.KeysRef != nil:
		return *t.KeysRef
	case t.CertificateAuthority == "" && t.DiscoveryURL == "":
		return SecretKeyReference{Name: IssuerKeysName, Key: t.Issuer}
	}
	// Realms that trust other authorities or discovery documents must not share keys.
	trusted := sha256.Sum256([]byte(t.CertificateAuthority + t.DiscoveryURL))
	return SecretKeyReference{Name: IssuerKeysName, Key: t.Issuer + " " + hex.EncodeToString(trusted[:8])}
}

// ServiceAccountKeys returns where routers find the ServiceAccountIssuer.
func ServiceAccountKeys() SecretKeyReference {
	return SecretKeyReference{Name: IssuerKeysName, Key: serviceAccountKeys}
}

// ServiceAccountIssuer is what routers need to verify the tokens of ServiceAccounts: a JSON Web Key Set
// with the issuer and the audience of the WampCluster.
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
