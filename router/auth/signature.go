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
	// Ambiguous is true if the request's body may be other signed text, such as a WAMP-CRA challenge, that is being replayed
	// as a webhook. A signature made with the principal's WAMP-CRA secret is then not accepted.
	Ambiguous bool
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
}

func newSigningKey(declared *v1alpha1.SignatureCredential, secret []byte) signingKey {
	key := signingKey{scheme: declared.Scheme, action: Publish, uri: declared.URI, secret: secret}
	if declared.Action == v1alpha1.ActionCall {
		key.action = Call
	}
	return key
}

// secretsFor returns the secrets with which the principal may sign a request. A nil principal has none.
func (p *principal) secretsFor(q *SignedRequest) (secrets [][]byte) {
	if p == nil {
		return nil
	}
	// A genuine webhook never targets a meta procedure, but an attacker could replay a captured webhook there.
	diverted := q.webhook() && strings.HasPrefix(q.URI, "wamp.")
	if p.signing == nil && p.cra != nil && !q.Ambiguous && !diverted {
		return [][]byte{p.cra.hmacKey()}
	}
	for _, key := range p.signing {
		if key.scheme == q.Scheme && key.action == q.Action && (key.uri == "" || key.uri == q.URI) {
			secrets = append(secrets, key.secret)
		}
	}
	return secrets
}

// AdmitSigned authenticates a signed request. The method of its identity is WampCRA.
func (r *Realm) AdmitSigned(q SignedRequest) (Identity, error) {
	p := r.principals[q.AuthID]
	secrets := p.secretsFor(&q)
	if len(secrets) == 0 {
		q.Proves(r.decoySecret(WampCRA, q.AuthID)) // so that unknown names take the same time
	}
	if !slices.ContainsFunc(secrets, q.Proves) {
		return Identity{}, denied()
	}
	if p.signing == nil && q.webhook() && r.warn != nil {
		if _, again := r.warnedAuthIDs.LoadOrStore(p.authID, true); !again {
			r.warn("principal " + p.authID + " signs webhooks with its wampcra secret, so a captured one is valid for every URI of its role: move the secret to http.signatures")
		}
	}
	q.Proves, q.URI = nil, strings.Clone(q.URI) // do not keep the request's body alive
	id := p.identity(WampCRA)
	id.verification = &loginVerification{}
	id.verification.recheck = func(r *Realm) bool {
		now := r.principals[q.AuthID]
		return len(now.secretsFor(&q)) > 0 && now.matchesIdentity(id)
	}
	return id, nil
}
