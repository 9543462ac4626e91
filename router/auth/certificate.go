package auth

import (
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/transport"
)

// certificates describes the TLS client certificates with which a principal may log in.
type certificates struct {
	fingerprints map[string]bool // SHA-256 in lower-case hex
	subjects     []string
	names        []string
}

func compileCertificates(c *v1alpha1.CertificateCredential) *certificates {
	out := &certificates{fingerprints: make(map[string]bool, len(c.Fingerprints)), subjects: c.Subjects, names: c.Names}
	for _, f := range c.Fingerprints {
		out.fingerprints[strings.ToLower(strings.ReplaceAll(f, ":", ""))] = true
	}
	return out
}

// clientCertificate is the certificate that a client presented. The TLS handshake has proved that the client has the private
// key. The subject and the names can be trusted only if the certificate was verified against a CA.
type clientCertificate struct {
	notBefore, notAfter time.Time
	verified            bool
	fingerprint         string
	subject             string
	names               []string // subject alternative names
}

// certificateOf returns the client's certificate, or nil when it presented none.
func certificateOf(state *tls.ConnectionState) *clientCertificate {
	if state == nil || len(state.PeerCertificates) == 0 {
		return nil
	}
	leaf := state.PeerCertificates[0]
	digest := sha256.Sum256(leaf.Raw)
	s := &clientCertificate{
		notBefore: leaf.NotBefore, notAfter: leaf.NotAfter, verified: len(state.VerifiedChains) > 0,
		fingerprint: hex.EncodeToString(digest[:]), subject: leaf.Subject.String(),
		names: append(slices.Clone(leaf.DNSNames), leaf.EmailAddresses...),
	}
	for _, uri := range leaf.URIs {
		s.names = append(s.names, uri.String())
	}
	return s
}

// matches reports whether a certificate belongs to the principal.
func (c *certificates) matches(s *clientCertificate) bool {
	now := time.Now()
	switch {
	case c == nil || now.Before(s.notBefore) || now.After(s.notAfter):
		return false
	case c.fingerprints[s.fingerprint]:
		return true
	case !s.verified:
		return false
	}
	return slices.Contains(c.subjects, s.subject) ||
		slices.ContainsFunc(s.names, func(name string) bool { return slices.Contains(c.names, name) })
}

// admitCertificate authenticates a client by its TLS certificate, and reports whether a principal matched. It uses the
// principal that the client names, or the first match if it names none. Crossbar.io ignores the name, so in its dialect a
// wrong name also selects the first match.
func (r *Realm) admitCertificate(a *Attempt) (Identity, bool) {
	if a.Connection == nil {
		return Identity{}, false
	}
	certificate := certificateOf(a.Connection.TLS)
	if certificate == nil || a.isUnlistedPage() {
		return Identity{}, false
	}
	holds := func(p *principal) bool { return p.certificate.matches(certificate) }
	p := r.principals[a.AuthID]
	if p == nil || !holds(p) {
		first := slices.IndexFunc(r.orderedPrincipals, holds)
		if first < 0 || a.AuthID != "" && !r.crossbar {
			return Identity{}, false
		}
		p = r.orderedPrincipals[first]
	}
	id := p.identity(Certificate)
	id.Expires = certificate.notAfter
	id.verification = &loginVerification{ownsCredential: holds}
	return id, true
}

// LimitToCertificate makes the identity expire no later than the verified client certificate of its connection, whatever the
// method of the log-in. It returns a *Refusal if that certificate has expired since the handshake.
func (id *Identity) LimitToCertificate(connection *transport.Info) error {
	switch expiry := connection.CertificateExpiry(); {
	case expiry.IsZero():
	case time.Now().After(expiry):
		return refusedToken("the certificate has expired: connect again with a new one")
	case id.Expires.IsZero() || expiry.Before(id.Expires):
		id.Expires = expiry
	}
	return nil
}

// deniedCertificate returns the refusal of a client's certificate. The message shows the subject in the form that a
// principal must list, because other programs order and name a subject's attributes differently.
func (a *Attempt) deniedCertificate() error {
	if a.Connection == nil {
		return denied()
	}
	certificate := certificateOf(a.Connection.TLS)
	if certificate == nil {
		return denied()
	}
	if a.isUnlistedPage() {
		return refusedToken("%s", a.untrustedPageAdvice("certificate"))
	}
	return refusedToken("these credentials are not accepted: the certificate has the subject %.1024q", certificate.subject)
}
