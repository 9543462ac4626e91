package auth

import (
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/grants"
	"github.com/wamp-operator/wamp-operator/internal/ownuris"
	"github.com/wamp-operator/wamp-operator/router/internal/base/attributes"
)

// Realm is the compiled access rules of one realm. It does not change.
type Realm struct {
	name       string
	crossbar   bool
	ownIDs     bool
	http       bool
	roles      map[string]*Role
	anonymous  *Role // nil when anonymous clients are not admitted
	principals map[string]*principal
	// order is the principals in the order of their declaration, for decoys. byKey are those with a
	// public key.
	order []*principal
	byKey map[string]*principal
	// ofTenant is set for a realm outside the namespace of its WampCluster.
	ofTenant bool
	// authenticators by method.
	authenticators map[string]*authenticator
	// keyRealms and tenants are set by WithoutRealm; see admitByKey and leavesToTenants.
	keyRealms []*Realm
	tenants   *Realm
	// warn is Options.Warn.
	warn   func(message string)
	warned *sync.Map // authids
	// offered are the methods that some client can use.
	offered map[string]bool
	tokens  tokens
	// attributeNames are the attributes that any log-in declares.
	attributeNames map[string]bool
	// key is the secret of the decoys.
	key      []byte
	problems []Problem
}

// Problem is why a principal cannot use a method.
type Problem struct {
	Realm   string
	AuthID  string
	Method  string
	Issuer  string // whose tokens cannot be verified, if that is the problem
	Message string // the problem and its solution
}

func (p Problem) String() string {
	if p.Issuer != "" {
		return "tokens of " + p.Issuer + " cannot be verified in realm " + p.Realm + ": " + p.Message
	}
	return "principal " + p.AuthID + " of realm " + p.Realm + " cannot log in by " + p.Method + ": " + p.Message
}

// Options are the inputs of CompileWith besides the WampRealm.
type Options struct {
	// Secret returns the data of a Secret. Nil means that there are none.
	Secret func(namespace, name string) (map[string][]byte, bool)
	// Key is the secret from which decoys are derived. It should not change when the router
	// restarts, and should be the same on every replica. When it is empty it is derived from the
	// secrets of the realm, and so changes with them. Without any it is random for each process.
	Key []byte
	// Warn is called once for each authenticator whose answers reveal which names exist, and for each
	// principal that signs a webhook with its WAMP-CRA secret. It may be nil.
	Warn func(message string)
}

// Compile compiles a validated WampRealm without Secrets into its access rules.
func Compile(r *v1alpha1.WampRealm) *Realm { return CompileWith(r, Options{}) }

// CompileWith compiles a validated WampRealm into its access rules. Principals that cannot be used
// are in Problems; everything else is served.
func CompileWith(r *v1alpha1.WampRealm, with Options) *Realm {
	realm := &Realm{
		name: r.Spec.Realm, crossbar: r.Spec.Dialect == v1alpha1.DialectCrossbar, http: r.Spec.HTTP != nil, roles: make(map[string]*Role, len(r.Spec.Roles)),
		principals: make(map[string]*principal, len(r.Spec.Principals)), byKey: map[string]*principal{},
		authenticators: map[string]*authenticator{}, offered: map[string]bool{}, warn: with.Warn, warned: new(sync.Map),
	}
	realm.attributeNames = grants.DeclaredAttributes(r)
	realm.ownIDs = r.Spec.IDs == v1alpha1.IDsPerSession || r.Spec.IDs == "" && realm.crossbar
	for i := range r.Spec.Roles {
		served := ownuris.Served(r.Spec.Roles[i])
		role := compileRole(&served)
		role.setWildcardFirst(realm.crossbar)
		role.authorizer = newAuthorizer(served.Authorizer, realm.name)
		realm.roles[role.Name] = role
	}
	if r.Spec.Anonymous != nil {
		realm.anonymous = realm.roles[r.Spec.Anonymous.Role]
	}
	secrets := secrets{namespace: r.Namespace, get: with.Secret, seen: newMAC([]byte("wamp-router decoys"))}
	for i := range r.Spec.Principals {
		realm.add(&r.Spec.Principals[i], &secrets)
	}
	realm.key = realm.decoyKey(with.Key, &secrets)
	realm.compileTokens(r, &secrets)
	realm.ofTenant = r.Spec.ClusterRef.Key(r.Namespace).Namespace != r.Namespace
	for _, a := range r.Spec.Authenticators {
		for _, method := range a.Methods {
			realm.authenticators[string(method)] = newAuthenticator(&a, realm.name, string(method), with.Warn)
			realm.offered[string(method)] = true
		}
	}
	return realm
}

// Crossbar reports whether clients get the answers of Crossbar.io where these differ from the WAMP
// specification. It is false for a nil Realm.
func (r *Realm) Crossbar() bool { return r != nil && r.crossbar }

// OwnIDs reports whether each session gets its own registration and subscription ids. It is false for a nil Realm.
func (r *Realm) OwnIDs() bool { return r != nil && r.ownIDs }

// HTTP reports whether the realm can be used by HTTP requests. It is false for a nil Realm.
func (r *Realm) HTTP() bool { return r != nil && r.http }

// DeclaresAttribute reports whether any log-in of the realm declares an attribute. It is false for a nil Realm.
func (r *Realm) DeclaresAttribute(name string) bool { return r != nil && r.attributeNames[name] }

// Problems returns the principals that cannot authenticate as declared. It is empty for a nil
// Realm.
func (r *Realm) Problems() []Problem {
	if r == nil {
		return nil
	}
	return r.problems
}

// Role returns a role by name, or nil. Sessions look it up again when the rules of their realm have
// been replaced. A nil Realm, which is no longer served, has no roles.
func (r *Realm) Role(name string) *Role {
	if r == nil {
		return nil
	}
	return r.roles[name]
}

// Identity is the identity of a session.
type Identity struct {
	// Realm is the realm that the client joins, when an authenticator selected another one;
	// otherwise empty.
	Realm    string
	AuthID   string
	Method   string
	Provider string // WELCOME.Details.authprovider
	Role     *Role
	Extra    map[string]any // WELCOME.Details.authextra
	// Instance distinguishes the sessions of one principal across reconnects. It may be empty.
	Instance string
	// PodNamespace is the namespace of the pod that the client's ServiceAccount token is bound to, or empty.
	PodNamespace string
	// Expires is when the client's token expires. It is zero without a token.
	Expires time.Time
	// Attributes are the verified facts that the realm has selected. It is nil without any.
	Attributes *attributes.Set
	// basis is nil if all its fields are zero. It is a pointer because every session has an Identity.
	basis *basis
}

// basis is what a log-in has relied on. It does not change once the client is admitted.
type basis struct {
	// issuer has verified the client's token. It is nil without a token.
	issuer *issuer
	// vouched reports that an authenticator has checked AuthID.
	vouched bool
	// holds reports whether the client's key or certificate still belongs to the principal.
	holds func(p *principal) bool
	// again reports whether a realm accepts the client's token or signature, or takes the same attributes from the
	// authenticator's answer. It is nil without any of these.
	again func(r *Realm) bool
}

// reliedOn returns the basis of the log-in.
func (id *Identity) reliedOn() basis {
	if id.basis == nil {
		return basis{}
	}
	return *id.basis
}

// ExtraIsPublic reports whether other clients may read Extra. That of SCRAM is only for the client
// itself.
func (id Identity) ExtraIsPublic() bool { return id.Method != SCRAM && id.Method != oldSCRAM }

// Echoes reports whether WELCOME returns the authextra of HELLO, as Crossbar.io does: its clients
// describe themselves there.
func (r *Realm) Echoes(id Identity) bool {
	return r.Crossbar() && id.Provider == static && (id.Method == Anonymous || id.Method == Ticket)
}

// StillAdmits reports whether a session would be admitted again with its role: its method, its
// principal, the role, the attributes, and the client's key or certificate are still declared. A new
// secret does not end sessions.
func (r *Realm) StillAdmits(id Identity) bool {
	if r == nil || id.Role == nil || r.roles[id.Role.Name] == nil {
		return false
	}
	switch {
	case id.reliedOn().again != nil:
		return id.basis.again(r)
	case id.Provider == dynamic:
		return r.authenticators[id.Method].selects(nil)
	case id.Method == Anonymous:
		return r.anonymous != nil && r.anonymous.Name == id.Role.Name
	}
	p := r.principals[id.AuthID]
	return p.stillIs(id) && p.can(id.Method) && (id.reliedOn().holds == nil || id.basis.holds(p))
}

func orElse(text, otherwise string) string {
	if text != "" {
		return text
	}
	return otherwise
}
