package convert

import (
	"cmp"
	"crypto/rand"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/auth"
)

// convertAuth converts the authentication settings of all transports.
func (c *crossbar) convertAuth() {
	// If several Crossbar.io transports define the same user and method, the first credential wins. A transport's
	// credentials can be kept only if the converted listener accepts no connections that the transport refused, so convert
	// such transports first.
	for _, exposed := range []bool{false, true} {
		for _, point := range c.accessPoints {
			if c.listener.isMoreOpenThan(point.endpoint) != exposed {
				continue
			}
			names, methods := point.auth.objectFields()
			for i, from := range methods {
				c.convertAuthMethod(point, names[i], from)
			}
		}
	}
	for _, r := range c.realms {
		c.convertAnonymous(r)
	}
}

// convertAuthMethod converts one authentication method of a transport or path.
func (c *crossbar) convertAuthMethod(point accessPoint, method string, from *value) {
	switch kind := from.stringField("type"); {
	case strings.HasSuffix(method, "-proxy"):
	case method == "cookie":
		point.warn("spec.principals", "Without counterpart: the method cookie. Clients log in each time.")
	case kind == "dynamic":
		c.convertAuthenticator(point, method, from)
	case kind == "function":
		point.warn("spec.authenticators",
			"Without counterpart: the function %s for %s. Register a procedure that does the same, and name it in spec.authenticators.", from.stringField("create"), method)
	case method == "anonymous":
		if from.stringField("authid") != "" {
			point.warn("spec.anonymous", "Without counterpart: the authid %s. Each client gets another one.", from.stringField("authid"))
		}
	default:
		usersField := "principals"
		if method == "wampcra" {
			usersField = "users"
		}
		ids, credentials := from.object(usersField).objectFields()
		for i, credential := range credentials {
			c.addUser(point, method, ids[i], cmp.Or(credential.stringField("role"), from.stringField("default-role")), credential)
		}
		if names := from.unread("default-role"); len(names) > 0 {
			point.warn("spec.principals", "Without counterpart, of the method %s: %s.", method, strings.Join(names, ", "))
		}
	}
}

func (s workerScope) warn(path, format string, args ...any) {
	for _, r := range s.realms {
		r.warn(path, format, args...)
	}
}

// addUser adds a Crossbar.io user as a principal: to the realm named in the user's entry, or else to each of the worker's
// realms that defines the user's role.
func (c *crossbar) addUser(point accessPoint, method, name, role string, from *value) {
	if !validAuthID(name) {
		point.warn("spec.principals", "%q is left out: no authid has white space or more than 255 characters.", name)
		return
	}
	only, found := from.stringField("realm"), false
	for _, r := range point.realms {
		if only != "" && r.sourceName != only || !point.admits(r, role) {
			continue
		}
		found = true
		key := login{r, name, method}
		if first := c.logins[key]; first != nil {
			if !first.equal(from) {
				r.warn("spec.principals", "%s had other credentials or another role for %s on %s. Those are left out.", name, method, point.description)
			}
			continue
		}
		c.logins[key] = from
		c.addLogin(point, key, role, from)
	}
	if !found {
		c.warn("spec", "The principal %s is left out: no realm of its worker has its role %q.", name, role)
	}
}

// login identifies one authentication method of one principal in a realm.
type login struct {
	realm          *realm
	authID, method string
}

func (c *crossbar) addLogin(point accessPoint, l login, role string, from *value) {
	r := l.realm
	p, _ := r.principal(l.authID, role)
	switch {
	case p == nil:
		r.warn("spec.principals", "%s had the role %s with %s, which is left out: here a principal has one role.", l.authID, role, l.method)
		return
	case !c.listener.isMoreOpenThan(point.endpoint):
		c.setCredential(r, p, l.method, from)
	default:
		instead := "Its client needs the new secret in the Secret"
		switch l.method {
		case "ticket":
			p.Ticket = &v1alpha1.TicketCredential{SecretRef: c.secrets.add(l.authID, l.method, rand.Text())}
		case "wampcra":
			p.WampCRA = &v1alpha1.CRACredential{SecretRef: c.secrets.add(l.authID, l.method, rand.Text())}
		default:
			instead = "Add it to spec.principals if it may do so from everywhere"
		}
		r.warn("spec.principals", "%s could log in by %s only on %s, which fewer clients reached. %s.", l.authID, l.method, point.description, instead)
	}
	if other := from.stringField("authid"); other != "" && other != l.authID {
		r.warn("spec.principals", "Sessions of %s had the authid %s. Here they keep their own.", l.authID, other)
	}
	if p.Ticket == nil && p.WampCRA == nil && p.SCRAM == nil && p.Cryptosign == nil && p.Certificate == nil {
		// Remove the principal that was just added, because it got no credential.
		r.Spec.Principals = r.Spec.Principals[:len(r.Spec.Principals)-1]
	}
}

// setCredential converts a Crossbar.io user's credential for one authentication method, and stores it in p.
func (c *crossbar) setCredential(r *realm, p *v1alpha1.Principal, method string, from *value) {
	switch method {
	case "ticket":
		p.Ticket = &v1alpha1.TicketCredential{SecretRef: c.storeSecret(p.AuthID, method, from.stringField("ticket"))}
	case "wampcra":
		p.WampCRA = c.craCredential(r, p.AuthID, from)
	case "scram":
		p.SCRAM = &v1alpha1.SCRAMCredential{
			KDF: v1alpha1.KDF(from.stringField("kdf")), Salt: from.stringField("salt"), Iterations: int32Field(from, "iterations", 4096), Memory: int32Field(from, "memory", 0),
			StoredKeyRef: c.storeSecret(p.AuthID+"-stored", method, from.stringField("stored-key")),
			ServerKeyRef: c.storeSecret(p.AuthID+"-server", method, from.stringField("server-key")),
		}
		if salt, err := hex.DecodeString(p.SCRAM.Salt); err == nil {
			p.SCRAM.Salt = base64.StdEncoding.EncodeToString(salt)
		}
		if p.SCRAM.KDF == v1alpha1.KDFPBKDF2 {
			p.SCRAM.Memory = 0
		}
	case "cryptosign":
		keys := publicKeys(from)
		if len(keys) == 0 {
			r.warn("spec.principals", "%s is left out: it has no public key of 64 hex digits.", p.AuthID)
			return
		}
		p.Cryptosign = &v1alpha1.CryptosignCredential{PublicKeys: keys}
	case "tls":
		c.clientCertificate(r, p, from.stringField("certificate-sha1"))
	default:
		r.warn("spec.principals", "Without counterpart: the method %s of %s.", method, p.AuthID)
	}
}

// craCredential converts a user's WAMP-CRA credential. It returns nil, with a note, if the salted key cannot be derived.
func (c *crossbar) craCredential(r *realm, authID string, from *value) *v1alpha1.CRACredential {
	credential := &v1alpha1.CRACredential{}
	secret := from.stringField("secret")
	if salt := from.stringField("salt"); salt != "" {
		credential.Salted = &v1alpha1.CRASalt{Salt: salt, Iterations: int32Field(from, "iterations", 1000), KeyLength: int32Field(from, "keylen", 32)}
		var err error
		if secret, err = c.saltedKey(secret, *credential.Salted); err != nil {
			r.note("spec.principals", "%s needs a new secret: %s.", authID, err.Error())
			c.hint("%s needs a new secret for wampcra: wamp-router credential wampcra", authID)
			return nil
		}
	}
	credential.SecretRef = c.storeSecret(authID, "wampcra", secret)
	return credential
}

// saltedKey returns the derived key for a salted WAMP-CRA secret. In older versions of Crossbar.io the secret already is
// that key, and in newer ones it is the password. A reference to an unset environment variable is returned unchanged.
func (c *crossbar) saltedKey(secret string, s v1alpha1.CRASalt) (string, error) {
	if s.Iterations < 100 || s.Iterations > 10000000 || s.KeyLength < 16 || s.KeyLength > 64 {
		return "", errors.New("keys are derived with 100 to 10000000 iterations, and have 16 to 64 bytes")
	}
	text, _ := c.expand(secret)
	if text == "" || auth.Derived(strings.TrimSpace(text), int(s.KeyLength)) {
		return secret, nil
	}
	return auth.DeriveCRA(text, s)
}

// publicKeys returns the entries of a user's authorized_keys that are 32 bytes in hex, as cryptosign requires.
func publicKeys(from *value) []string {
	return slices.DeleteFunc(from.stringList("authorized_keys"), func(key string) bool {
		raw, err := hex.DecodeString(key)
		return err != nil || len(raw) != 32
	})
}

// int32Field returns the named numeric field, clamped to the non-negative int32 range, or fallback if the field is missing.
func int32Field(from *value, name string, fallback int32) int32 {
	if n, ok := from.number(name); ok {
		return int32(min(max(n, 0), 1<<31-1))
	}
	return fallback
}

// clientCertificate sets the SHA-256 fingerprint of a principal's certificate. Crossbar.io's configuration holds only the
// SHA-1 fingerprint, so the certificate must be found in Input.Folder. Otherwise a note is added.
func (c *crossbar) clientCertificate(r *realm, p *v1alpha1.Principal, sha1 string) {
	if sum := fingerprintsBySHA1(c.in.Folder)[strings.ToUpper(strings.ReplaceAll(sha1, ":", ""))]; sum != "" {
		p.Certificate = &v1alpha1.CertificateCredential{Fingerprints: []string{sum}}
		return
	}
	r.note("spec.principals", `%s is left out: add it with the SHA-256 of its certificate.
  - {authid: %[1]s, role: %s, certificate: {fingerprints: [SHA256]}}
  openssl x509 -noout -fingerprint -sha256 -in CERTIFICATE`, p.AuthID, p.Role)
	c.hint("%s logs in with a certificate that is known by its SHA-1 alone: put it beside %s and convert again", p.AuthID, c.in.Name)
}

// expand returns the environment variable's value if text has the form ${NAME}, and otherwise text. If the variable is not
// set, the second result is its name.
func (c *crossbar) expand(text string) (expanded, unset string) {
	name, variable := strings.CutPrefix(text, "${")
	name, closed := strings.CutSuffix(name, "}")
	if !variable || !closed || name == "" {
		return text, ""
	}
	if text, ok := c.in.LookupEnv(name); ok {
		return text, ""
	}
	return "", name
}

// storeSecret adds text to the generated Secret, and returns a reference to its key. text may refer to an environment
// variable, as ${NAME}.
func (c *crossbar) storeSecret(of, method, text string) v1alpha1.SecretKeyReference {
	text, name := c.expand(text)
	if name == "" {
		if text == "" || text != strings.TrimSpace(text) {
			c.hint("the secret of %s is empty or has white space around it, which routers remove: its client needs the new one in the Secret", of)
			text = rand.Text()
		}
		return c.secrets.add(of, method, text)
	}
	ref := c.secrets.reserveKey(of, method, name)
	c.missingSecrets = append(c.missingSecrets, safeSprintf("%s: add the value of the environment variable %s", ref.Key, name))
	c.hint("the environment variable %s is not set: %s cannot log in before you add its secret", name, of)
	return ref
}

// convertAuthenticator converts a dynamic authenticator, a procedure that authenticates clients, for each realm of a
// transport.
func (c *crossbar) convertAuthenticator(point accessPoint, method string, from *value) {
	procedure, name := from.stringField("authenticator"), from.stringField("authenticator-realm")
	home, elsewhere := point.realm(name), workerScope{realms: c.realms}.realm(name)
	switch {
	case !slices.Contains([]string{"anonymous", "ticket", "wampcra", "cryptosign"}, method) || !validURI(procedure):
		point.warn("spec.authenticators", "Without counterpart: the authenticator %s for %s.", procedure, method)
		return
	case home == nil && c.declared[elsewhere].worker != nil:
		point.warn("spec.authenticators", "The authenticator %s is left out: its realm %s belongs to another worker.", procedure, name)
		return
	case home == nil && name != "":
		home = c.authenticatorRealm(name, procedure)
	}
	if role := from.stringField("default-role"); role != "" {
		point.warn("spec.authenticators", "Without counterpart: default-role. %s has to answer with the role %s itself.", procedure, role)
	}
	for _, r := range point.realms {
		a := v1alpha1.Authenticator{Methods: []v1alpha1.AuthMethod{v1alpha1.AuthMethod(method)}, Procedure: procedure}
		if home != nil && home != r {
			a.Realm = home.Spec.Realm
		}
		c.addAuthenticator(point, r, a)
	}
}

// addAuthenticator adds a, which has exactly one method, to the realm. It only warns if the method already has another
// authenticator, or if adding a would admit more clients than Crossbar.io did.
func (c *crossbar) addAuthenticator(point accessPoint, r *realm, a v1alpha1.Authenticator) {
	all, method := r.Spec.Authenticators, a.Methods[0]
	same := slices.IndexFunc(all, func(other v1alpha1.Authenticator) bool {
		return other.Procedure == a.Procedure && other.Realm == a.Realm
	})
	switch present, unrouted := r.authenticatorFor(method), c.unroutedRole(point.workerScope, r); {
	case present >= 0 && present == same:
	case present >= 0:
		r.warn("spec.authenticators", "%s asked %s for %s, which is left out: a realm has one authenticator for a method.", point.description, a.Procedure, method)
	case c.listener.isMoreOpenThan(point.endpoint) || method == v1alpha1.AuthAnonymous && point.endpoint != c.listener.chosenEndpoint():
		r.warn("spec.authenticators", "Only %s asked %s for %s. Add it to spec.authenticators if all clients may use it.", point.description, a.Procedure, method)
	case unrouted != "":
		r.warn("spec.authenticators", "The proxy at %s asked %s for %s, but had no route for the role %s. Add it to spec.authenticators if it may admit clients with every role.",
			point.description, a.Procedure, method, unrouted)
	case same >= 0:
		all[same].Methods = append(all[same].Methods, method)
	default:
		r.Spec.Authenticators = append(r.Spec.Authenticators, a)
		// Called for its side effect: it creates the role "trusted", which the authenticator may assign.
		point.admits(r, "trusted")
	}
}

// authenticatorFor returns the index of the authenticator of a method, or -1.
func (r *realm) authenticatorFor(method v1alpha1.AuthMethod) int {
	return slices.IndexFunc(r.Spec.Authenticators, func(a v1alpha1.Authenticator) bool { return slices.Contains(a.Methods, method) })
}

// authenticatorRealm creates an authenticator's realm that the input file does not declare, with a principal that may
// register procedure.
func (c *crossbar) authenticatorRealm(name, procedure string) *realm {
	const role = "authenticator"
	r := c.realm(name)
	if r.role(role) == nil {
		r.addRole(role, v1alpha1.Role{})
		c.addServicePrincipal(r, role, role, "registers the procedures that decide who may join")
	}
	permission := v1alpha1.Permission{URI: procedure, Match: v1alpha1.PatternExact, Allow: []v1alpha1.Action{v1alpha1.ActionRegister}}
	if of := r.role(role); !slices.ContainsFunc(of.Permissions, func(p v1alpha1.Permission) bool { return p.URI == procedure }) {
		of.Permissions = append(of.Permissions, permission)
	}
	return r
}
