package auth

import (
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// SignedRequest is an HTTP request that proves its sender with a shared secret.
type SignedRequest struct {
	AuthID string
	Scheme v1alpha1.SignatureScheme
	// Action and URI are the requested action and its procedure or topic.
	Action Action
	URI    string
	// Proves reports whether the request was signed with the given secret. It is called for unknown names too.
	Proves func(secret []byte) bool
}

// webhook reports whether the request uses a webhook scheme, whose signature does not cover the target URI.
func (r *SignedRequest) webhook() bool { return r.Scheme != "" && r.Scheme != v1alpha1.SchemeCrossbar }

// signingKey is a secret that may sign HTTP requests of one scheme, action and URI.
type signingKey struct {
	scheme v1alpha1.SignatureScheme
	action Action
	uri    string // empty allows all URIs
	secret []byte
	digest secretDigest
}

func newSigningKey(declared *v1alpha1.SignatureCredential, secret []byte, digest secretDigest) signingKey {
	key := signingKey{scheme: declared.Scheme, action: Publish, uri: declared.URI, secret: secret, digest: digest}
	if declared.Action == v1alpha1.ActionCall {
		key.action = Call
	}
	return key
}

// keysFor returns the keys with which the principal may sign a request. A nil principal has none.
func (p *principal) keysFor(q *SignedRequest) (keys []signingKey) {
	if p == nil {
		return nil
	}
	if p.signing == nil && p.cra != nil && !q.webhook() {
		return []signingKey{{secret: p.cra.hmacKey(), digest: p.secrets[WampCRA]}}
	}
	for _, key := range p.signing {
		if key.scheme == q.Scheme && key.action == q.Action && (key.uri == "" || key.uri == q.URI) {
			keys = append(keys, key)
		}
	}
	return keys
}

// AdmitSigned authenticates a signed request. The method of its identity is WampCRA.
func (r *Realm) AdmitSigned(q SignedRequest) (Identity, error) {
	p := r.principals[q.AuthID]
	keys := p.keysFor(&q)
	if len(keys) == 0 {
		return Identity{}, r.refuseWithoutKey(p, &q)
	}
	proved := slices.IndexFunc(keys, func(key signingKey) bool { return q.Proves(key.secret) })
	if proved < 0 {
		return Identity{}, denied()
	}
	q.Proves, q.URI = nil, strings.Clone(q.URI) // do not keep the request's body alive
	id := p.identity(WampCRA)
	id.verification = &loginVerification{secret: &provenSecret{digest: keys[proved].digest}}
	id.verification.secret.accepted = func(now *principal) (digests []secretDigest) {
		for _, key := range now.keysFor(&q) {
			digests = append(digests, key.digest)
		}
		return digests
	}
	id.verification.recheck = func(r *Realm) bool {
		now := r.principals[q.AuthID]
		return len(now.keysFor(&q)) > 0 && now.matchesIdentity(id)
	}
	return id, nil
}

// refuseWithoutKey returns the refusal for a request for which p, which may be nil, has no key. It always verifies one
// signature, so that unknown names take the same time as known ones.
func (r *Realm) refuseWithoutKey(p *principal, q *SignedRequest) error {
	if p == nil || p.cra == nil || !q.webhook() {
		q.Proves(r.decoySecret(WampCRA, q.AuthID))
		return denied()
	}
	if !q.Proves(p.cra.hmacKey()) {
		return denied()
	}
	return refusedToken("a wampcra secret cannot sign webhooks: give the principal a secret for this URI in http.signatures")
}
