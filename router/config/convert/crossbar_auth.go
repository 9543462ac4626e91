package convert

import (
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/auth"
)

// admit converts the authentication of all transports.
func (c *crossbar) admit() {
	known := slices.Clone(c.realms) // others are added for authenticators
	for _, way := range c.entrances {
		names, methods := way.auth.each()
		for i, from := range methods {
			method := names[i]
			switch kind := from.word("type"); {
			case strings.HasSuffix(method, "-proxy"):
			case method == "anonymous" && kind != "dynamic" && kind != "function": // below
				if from.word("authid") != "" {
					c.everywhere(known, "spec.anonymous", "Without counterpart: the authid %s. Each client gets another one.", from.word("authid"))
				}
			case method == "cookie":
				c.everywhere(known, "spec.principals", "Without counterpart: the method cookie. Clients log in each time.")
			case kind == "dynamic":
				c.authenticator(known, way, method, from)
			case kind == "function":
				c.everywhere(known, "spec.authenticators",
					"Without counterpart: the function %s for %s. Register a procedure that does the same, and name it here.", from.word("create"), method)
				c.hint("%s has a function for %s: register a procedure in its place", way.where, method)
			default:
				people := from.object("principals")
				if method == "wampcra" {
					people = from.object("users")
				}
				ids, credentials := people.each()
				for j, credential := range credentials {
					c.person(known, method, ids[j], credential)
				}
				if names := from.unread("default-role"); len(names) > 0 {
					c.everywhere(known, "spec.principals", "Without counterpart, of the method %s: %s.", method, strings.Join(names, ", "))
				}
			}
			from.skip()
		}
	}
	for _, r := range known {
		c.anonymous(r)
	}
}

func (c *crossbar) everywhere(realms []*realm, path, format string, args ...any) {
	for _, r := range realms {
		r.note(path, format, slices.Clone(args)...)
	}
}

// person adds a principal to the realm that it names, or to each that has its role.
func (c *crossbar) person(realms []*realm, method, name string, from *value) {
	role, only := from.word("role"), from.word("realm")
	if role == "" {
		role = "anonymous"
	}
	found := false
	for _, r := range realms {
		if only != "" && r.source != only || r.role(role) == nil {
			continue
		}
		found = true
		if !validAuthID(name) {
			r.note("spec.principals", "%q is left out: no authid has white space or more than 255 characters.", name)
			c.hint("the principal %q is left out: write its name without white space", name)
			continue
		}
		p, path := r.principal(name, role)
		if p == nil {
			r.note("spec.principals", "%s had the role %s with %s. Here a principal has one role.", name, role, method)
			c.hint("%s has several roles: the one with %s is left out", name, method)
			continue
		}
		c.credential(r, p, path, method, from)
		if !provable(p) {
			r.Spec.Principals = slices.DeleteFunc(r.Spec.Principals, func(other v1alpha1.Principal) bool { return other.AuthID == name })
		}
	}
	if !found {
		c.top.note("spec", "The principal %s is left out: no realm has its role %s.", name, role)
	}
}

// provable reports whether a principal has credentials.
func provable(p *v1alpha1.Principal) bool {
	return p.Ticket != nil || p.WampCRA != nil || p.SCRAM != nil || p.Cryptosign != nil || p.Certificate != nil
}

// credential adds the credentials of a principal.
func (c *crossbar) credential(r *realm, p *v1alpha1.Principal, path, method string, from *value) {
	switch method {
	case "ticket":
		p.Ticket = &v1alpha1.TicketCredential{SecretRef: c.secret(p.AuthID, method, from.word("ticket"))}
	case "wampcra":
		p.WampCRA = c.craCredential(r, p.AuthID, from)
	case "scram":
		p.SCRAM = &v1alpha1.SCRAMCredential{
			KDF: v1alpha1.KDF(from.word("kdf")), Salt: from.word("salt"), Iterations: count(from, "iterations", 4096), Memory: count(from, "memory", 0),
			StoredKeyRef: c.secret(p.AuthID+"-stored", method, from.word("stored-key")),
			ServerKeyRef: c.secret(p.AuthID+"-server", method, from.word("server-key")),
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
			r.note("spec.principals", "%s is left out: it has no public key of 64 hex digits.", p.AuthID)
			return
		}
		p.Cryptosign = &v1alpha1.CryptosignCredential{PublicKeys: keys}
	case "tls":
		c.clientCertificate(r, p, from.word("certificate-sha1"))
	default:
		r.note(path, "Without counterpart: the method %s.", method)
	}
}

// craCredential returns the WAMP-CRA credential of a user, or nil if it cannot be used here.
func (c *crossbar) craCredential(r *realm, authID string, from *value) *v1alpha1.CRACredential {
	credential := &v1alpha1.CRACredential{}
	secret := from.word("secret")
	if salt := from.word("salt"); salt != "" {
		credential.Salted = &v1alpha1.CRASalt{Salt: salt, Iterations: count(from, "iterations", 1000), KeyLength: count(from, "keylen", 32)}
		var err error
		if secret, err = c.saltedKey(secret, *credential.Salted); err != nil {
			r.note("spec.principals", "%s needs a new secret: %s.", authID, err.Error())
			c.hint("%s needs a new secret for wampcra: wamp-router credential wampcra", authID)
			return nil
		}
	}
	credential.SecretRef = c.secret(authID, "wampcra", secret)
	return credential
}

// saltedKey returns the derived key for the secret of a user with a salt. In older versions of Crossbar.io
// the secret is that key, in newer ones the password. An unset environment variable is returned as it is.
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

// publicKeys returns the valid keys of a principal.
func publicKeys(from *value) []string {
	return slices.DeleteFunc(from.words("authorized_keys"), func(key string) bool {
		raw, err := hex.DecodeString(key)
		return err != nil || len(raw) != 32
	})
}

// count returns a number, or a default.
func count(from *value, name string, otherwise int32) int32 {
	if n, ok := from.number(name); ok {
		return int32(min(max(n, 0), 1<<31-1))
	}
	return otherwise
}

// clientCertificate names the certificate of a principal by SHA-256. Crossbar.io has the SHA-1 of it.
func (c *crossbar) clientCertificate(r *realm, p *v1alpha1.Principal, sha1 string) {
	if sum := certificates(c.in.Folder)[strings.ToUpper(strings.ReplaceAll(sha1, ":", ""))]; sum != "" {
		p.Certificate = &v1alpha1.CertificateCredential{Fingerprints: []string{sum}}
		return
	}
	r.note("spec.principals", `%s is left out: add it with the SHA-256 of its certificate.
  - {authid: %[1]s, role: %s, certificate: {fingerprints: [SHA256]}}
  openssl x509 -noout -fingerprint -sha256 -in CERTIFICATE`, p.AuthID, p.Role)
	c.hint("%s logs in with a certificate that is known by its SHA-1 alone: put it beside %s and convert again", p.AuthID, c.in.Name)
}

// expand returns a text, or for ${NAME} the value of that environment variable. If the variable is not
// set, it returns the name as unset.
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

// secret keeps a value. It can be the name of an environment variable of Crossbar.io.
func (c *crossbar) secret(of, method, text string) v1alpha1.SecretKeyReference {
	text, name := c.expand(text)
	if name == "" {
		return c.secrets.keep(of, method, text)
	}
	ref := c.secrets.missing(of, method)
	c.unset = append(c.unset, sentence("%s: add the value of the environment variable %s", ref.Key, name))
	c.hint("the environment variable %s is not set: %s cannot log in before you add its secret", name, of)
	return ref
}

// authenticator adds a procedure that authenticates clients.
func (c *crossbar) authenticator(realms []*realm, way entrance, method string, from *value) {
	procedure, within := from.word("authenticator"), from.word("authenticator-realm")
	if !slices.Contains([]string{"anonymous", "ticket", "wampcra", "cryptosign"}, method) || !validURI(procedure) {
		c.everywhere(realms, "spec.authenticators", "Without counterpart: the authenticator %s for %s.", procedure, method)
		c.hint("the authenticator %s for %s has no counterpart", procedure, method)
		return
	}
	if within != "" && !slices.ContainsFunc(realms, func(r *realm) bool { return r.source == within }) {
		c.authenticatorRealm(within, procedure)
	}
	for _, r := range realms {
		a := v1alpha1.Authenticator{Methods: []v1alpha1.AuthMethod{v1alpha1.AuthMethod(method)}, Procedure: procedure}
		if within != "" && within != r.source {
			a.Realm = c.output.realm(within).Spec.Realm
		}
		for i, other := range r.Spec.Authenticators {
			switch {
			case slices.Contains(other.Methods, a.Methods[0]):
				if other.Procedure != procedure || other.Realm != a.Realm {
					r.note(fmt.Sprintf("spec.authenticators[%d]", i), "%s asked %s for %s. Here a realm has one authenticator for a method.", way.where, procedure, method)
				}
				a.Methods = nil
			case other.Procedure == procedure && other.Realm == a.Realm:
				r.Spec.Authenticators[i].Methods = append(other.Methods, a.Methods[0])
				a.Methods = nil
			}
			if a.Methods == nil {
				break
			}
		}
		if a.Methods != nil {
			r.Spec.Authenticators = append(r.Spec.Authenticators, a)
		}
	}
}

// authenticatorRealm makes the realm of an authenticator that the configuration does not have.
func (c *crossbar) authenticatorRealm(name, procedure string) {
	const role = "authenticator"
	r := c.output.realm(name)
	if r.role(role) == nil {
		r.addRole(role, v1alpha1.Role{})
		c.newcomer(r, role, role, "registers the procedures that decide who may join")
	}
	permission := v1alpha1.Permission{URI: procedure, Match: v1alpha1.PatternExact, Allow: []v1alpha1.Action{v1alpha1.ActionRegister}}
	if of := r.role(role); !slices.ContainsFunc(of.Permissions, func(p v1alpha1.Permission) bool { return p.URI == procedure }) {
		of.Permissions = append(of.Permissions, permission)
	}
}

// anonymous sets the role of clients without credentials. Each transport of Crossbar.io can have another one.
func (c *crossbar) anonymous(r *realm) {
	type candidate struct {
		role  *v1alpha1.Role
		where string
	}
	var open, local []candidate
	for _, way := range c.entrances {
		if only := way.auth.object("anonymous").word("realm"); only != "" && only != r.source {
			continue
		}
		role := r.role(anonymousRole(way.auth))
		if role == nil {
			continue
		}
		if at := (candidate{role, way.where}); way.local {
			local = append(local, at)
		} else {
			open = append(open, at)
		}
	}
	if slices.ContainsFunc(c.entrances, func(way entrance) bool { return !way.local }) {
		for _, at := range local {
			if len(open) == 0 || at.role.Name != open[0].role.Name {
				r.note("spec.anonymous", "Clients of %s had the role %s without credentials. Here they need a ticket or key.", at.where, at.role.Name)
			}
		}
	} else {
		open = local
	}
	if len(open) == 0 {
		return
	}
	least := slices.MinFunc(open, func(a, b candidate) int { return breadth(a.role) - breadth(b.role) })
	for i, a := range r.Spec.Authenticators {
		if n := slices.Index(a.Methods, v1alpha1.AuthAnonymous); n >= 0 {
			r.note(fmt.Sprintf("spec.authenticators[%d]", i), "Clients without credentials had the role %s on %s.", least.role.Name, least.where)
			return
		}
	}
	r.Spec.Anonymous = &v1alpha1.AnonymousAccess{Role: least.role.Name}
	for _, at := range open {
		if at.role.Name != least.role.Name {
			r.note("spec.anonymous", "Clients of %s had the role %s without credentials. Here they need a ticket or key.", at.where, at.role.Name)
			c.hint("clients of %s had the role %s without credentials: they need a ticket or key now", at.where, at.role.Name)
		}
	}
}

// breadth compares roles by how much they allow.
func breadth(role *v1alpha1.Role) (n int) {
	for _, p := range role.Permissions {
		weight := 1
		if p.Match != v1alpha1.PatternExact {
			weight = 10 * (v1alpha1.MaxURILength - len(p.URI))
		}
		n += len(p.Allow) * weight
	}
	return n
}
