package v1alpha1

// AuthMethod is an authentication method, as named in HELLO.Details.authmethods.
// +kubebuilder:validation:Enum=anonymous;ticket;wampcra;cryptosign
type AuthMethod string

const (
	AuthAnonymous  AuthMethod = "anonymous"
	AuthTicket     AuthMethod = "ticket"
	AuthWampCRA    AuthMethod = "wampcra"
	AuthCryptosign AuthMethod = "cryptosign"
)

// SecretKeyReference selects a key of a Secret in the same namespace. Leading and trailing whitespace of the value
// is ignored.
// +structType=atomic
type SecretKeyReference struct {
	// name of the Secret.
	// +required
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.size() > 0",message="must be the name of a Secret"
	Name string `json:"name"`
	// key in the Secret's data.
	// +required
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.size() > 0",message="must be a key of the Secret's data"
	Key string `json:"key"`
}

// Principal is an identity that may join the realm, with its role and credentials. The first method that the client
// offers and the principal declares is used. A missing Secret or key disables only the credential that references
// it.
// +kubebuilder:validation:XValidation:rule="has(self.ticket) || has(self.wampcra) || has(self.scram) || has(self.cryptosign) || has(self.certificate) || has(self.serviceAccount) || has(self.http)",message="must set at least one of ticket, wampcra, scram, cryptosign, certificate, serviceAccount, http"
type Principal struct {
	// authid is the name that clients send in HELLO.Details.authid. At most 255 characters.
	// +required
	// +kubebuilder:validation:MaxLength=255
	// +kubebuilder:validation:XValidation:rule="self.matches('^[^\\\\s]+$')",message="must be an authid of 1 to 255 characters without white space, for example alice or sensor-7@example.com"
	AuthID string `json:"authid"`
	// role is the role of the principal. Must be one of spec.roles.
	// +required
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:MinLength=1
	Role string `json:"role"`
	// ticket authenticates with a secret sent in clear text (WAMP advanced profile, "Ticket-based Authentication").
	// Use it only over TLS.
	// +optional
	Ticket *TicketCredential `json:"ticket,omitempty"`
	// wampcra authenticates by signing a challenge with a shared secret (WAMP advanced profile, "Challenge Response
	// Authentication").
	// +optional
	WampCRA *CRACredential `json:"wampcra,omitempty"`
	// scram authenticates with a password that the router does not store (WAMP advanced profile, "Salted Challenge
	// Response Authentication").
	// +optional
	SCRAM *SCRAMCredential `json:"scram,omitempty"`
	// cryptosign authenticates by signing a challenge with an Ed25519 key (WAMP advanced profile, "Cryptosign-based
	// Authentication").
	// +optional
	Cryptosign *CryptosignCredential `json:"cryptosign,omitempty"`
	// certificate authenticates with a TLS client certificate (method "tls"). The listener's clientCA must verify it;
	// a self-signed certificate can be its own CA.
	// +optional
	Certificate *CertificateCredential `json:"certificate,omitempty"`
	// serviceAccount authenticates with a Kubernetes ServiceAccount token, sent as the ticket or in the Authorization
	// header of the WebSocket request. The token's only audience must be CLUSTER.NAMESPACE.svc of the WampCluster.
	// +optional
	ServiceAccount *ServiceAccountCredential `json:"serviceAccount,omitempty"`
	// http holds secrets for webhooks and signed HTTP requests. They cannot open a session or an event stream. If http
	// is unset, the principal's wampcra secret is accepted for signed requests of the scheme Crossbar.
	// +optional
	HTTP *HTTPCredentials `json:"http,omitempty"`
	// attributes are facts about the principal, such as its tenant. A change ends the principal's sessions.
	// +optional
	Attributes *PrincipalAttributes `json:"attributes,omitempty"`
}

// TicketCredential is a secret that the client sends.
type TicketCredential struct {
	// secretRef references the ticket.
	// +required
	SecretRef SecretKeyReference `json:"secretRef"`
}

// CRACredential is a shared secret for WAMP-CRA.
type CRACredential struct {
	// secretRef references the shared secret or, if salted is set, the key derived from it (PBKDF2 with SHA-256, in
	// base64).
	// +required
	SecretRef SecretKeyReference `json:"secretRef"`
	// salted holds the key derivation parameters, which are sent to clients in the challenge.
	// +optional
	Salted *CRASalt `json:"salted,omitempty"`
}

// CRASalt holds the parameters of PBKDF2 with SHA-256.
type CRASalt struct {
	// salt is used verbatim, 1 to 255 characters. For a new key, use 16 random bytes in base64.
	// +required
	// +kubebuilder:validation:MaxLength=255
	// +kubebuilder:validation:XValidation:rule="self.size() >= 1",message="must be a salt of 1 to 255 characters, unique to each principal"
	Salt string `json:"salt"`
	// iterations is the PBKDF2 iteration count. From 100 to 10000000.
	// +required
	// +kubebuilder:validation:XValidation:rule="self >= 100 && self <= 10000000",message="must be between 100 and 10000000"
	Iterations int32 `json:"iterations"`
	// keyLength is the length of the key in bytes, before base64 encoding. From 16 to 64.
	// +optional
	// +kubebuilder:default=32
	// +kubebuilder:validation:XValidation:rule="self >= 16 && self <= 64",message="must be between 16 and 64 bytes"
	KeyLength int32 `json:"keyLength,omitempty"`
}

// KDF is a key derivation function. argon2id13 and pbkdf2 follow the WAMP specification (method "wamp-scram").
// argon2id-13 is compatible with keys of Crossbar.io and Autobahn|Python (method "scram").
// +kubebuilder:validation:Enum=argon2id13;pbkdf2;argon2id-13
type KDF string

const (
	KDFArgon2    KDF = "argon2id13"
	KDFPBKDF2    KDF = "pbkdf2"
	KDFArgon2Old KDF = "argon2id-13"
)

// SCRAMCredential is a password verifier. It does not contain the password and is not sufficient to log in.
// +kubebuilder:validation:XValidation:rule="self.kdf == 'pbkdf2' ? !has(self.memory) : has(self.memory)",message="memory is required for argon2id13 and forbidden for pbkdf2",fieldPath=".memory"
// +kubebuilder:validation:XValidation:rule="self.kdf == 'pbkdf2' ? self.iterations >= 4096 && self.iterations <= 10000000 : self.iterations >= 1 && self.iterations <= 100000",message="must be between 4096 and 10000000 for pbkdf2, or between 1 and 100000 for argon2id13",fieldPath=".iterations"
type SCRAMCredential struct {
	// kdf is the function that derived the keys from the password.
	// +optional
	// +kubebuilder:default=argon2id13
	KDF KDF `json:"kdf,omitempty"`
	// salt is the base64-encoded salt, 8 to 64 bytes.
	// +required
	// +kubebuilder:validation:MaxLength=88
	// +kubebuilder:validation:XValidation:rule="self.matches('^([A-Za-z0-9+/]{4})*([A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$') && self.size() >= 12",message="must be a salt of 8 to 64 bytes in base64, unique to each principal"
	Salt string `json:"salt"`
	// iterations is the iteration count of kdf. From 4096 to 10000000 for pbkdf2, from 1 to 100000 for argon2id13.
	// +required
	Iterations int32 `json:"iterations"`
	// memory is the Argon2 memory cost in KiB. From 8 to 4194304; only with argon2id13.
	// +optional
	// +kubebuilder:validation:XValidation:rule="self >= 8 && self <= 4194304",message="must be between 8 and 4194304 KiB"
	Memory int32 `json:"memory,omitempty"`
	// storedKeyRef references the StoredKey (RFC 5802, section 3), 32 bytes in base64 or hex.
	// +required
	StoredKeyRef SecretKeyReference `json:"storedKeyRef"`
	// serverKeyRef references the ServerKey (RFC 5802, section 3), 32 bytes in base64 or hex.
	// +required
	ServerKeyRef SecretKeyReference `json:"serverKeyRef"`
}

// CryptosignCredential lists the public keys of a principal.
type CryptosignCredential struct {
	// publicKeys lists 1 to 16 Ed25519 public keys, each 32 bytes in hex. List both the old and the new key during a
	// rotation.
	// +required
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:XValidation:rule="self.size() > 0 && self.all(k, k.matches('^[0-9a-fA-F]{64}$'))",message="must contain at least one public key, each of 64 hex digits"
	// +kubebuilder:validation:items:MaxLength=64
	PublicKeys []string `json:"publicKeys"`
}

// CertificateCredential selects the client certificates of a principal. A certificate must match at least one
// entry.
// +kubebuilder:validation:XValidation:rule="has(self.fingerprints) && self.fingerprints.size() > 0 || has(self.subjects) && self.subjects.size() > 0 || has(self.names) && self.names.size() > 0",message="must set at least one of fingerprints, subjects, names"
type CertificateCredential struct {
	// fingerprints lists SHA-256 hashes of DER-encoded certificates, in hex with optional colons. At most 16.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:XValidation:rule="self.all(f, f.matches('^([0-9a-fA-F]{2}:?){31}[0-9a-fA-F]{2}$'))",message="each fingerprint must be 64 hex digits, for example as openssl x509 -noout -fingerprint -sha256 prints it"
	// +kubebuilder:validation:items:MaxLength=95
	Fingerprints []string `json:"fingerprints,omitempty"`
	// subjects lists distinguished names such as "CN=sensor-7,O=Example". Any trusted certificate with that subject
	// matches. Use the router's spelling, which can differ from OpenSSL's: its refusal and its log show it. At most 16.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:XValidation:rule="self.all(s, s.size() > 0)",message="must be a subject, for example CN=sensor-7,O=Example"
	// +kubebuilder:validation:items:MaxLength=255
	Subjects []string `json:"subjects,omitempty"`
	// names lists subject alternative names (DNS names, email addresses or URIs), compared exactly. At most 16.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:XValidation:rule="self.all(s, s.size() > 0)",message="must be a name, for example sensor-7.example.com"
	// +kubebuilder:validation:items:MaxLength=255
	Names []string `json:"names,omitempty"`
}

// Authenticator is a procedure that authenticates clients not listed in principals. Its arguments are the realm, the
// authid and a dictionary of details (authmethod, authextra, session, transport, and ticket for that method). It
// returns a role name, or a dictionary with role and optionally authid and extra (WELCOME.Details.authextra). For
// wampcra it also returns secret, or the derived key with salt, iterations and keylen. For the method ticket, the
// procedure must check details.ticket. For cryptosign, it must check details.authextra.pubkey, and the router verifies
// that the client has the private key. An error, or no answer within 5 seconds, refuses the client.
// +kubebuilder:validation:XValidation:rule="!has(self.cookie) || self.methods.exists(m, m == 'ticket' || m == 'anonymous')",message="cookie requires ticket or anonymous in methods",fieldPath=".cookie"
type Authenticator struct {
	// methods lists the authentication methods that the procedure handles.
	// +required
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=4
	// +kubebuilder:validation:XValidation:rule="self.size() > 0",message="must contain at least one of anonymous, ticket, wampcra, cryptosign"
	Methods []AuthMethod `json:"methods"`
	// procedure is the URI to call.
	// +required
	// +kubebuilder:validation:MaxLength=255
	// +kubebuilder:validation:XValidation:rule="self.matches('^[^\\\\s.#]+([.][^\\\\s.#]+)*$')",message="must be a URI of dot-separated components, without white space and '#', for example com.example.authenticate"
	Procedure string `json:"procedure"`
	// realm is the realm of the same cluster in which the procedure is registered. Defaults to this realm. Any client
	// that can register the procedure there controls access to this realm.
	// +optional
	// +kubebuilder:validation:MaxLength=255
	// +kubebuilder:validation:XValidation:rule="self.matches('^[^\\\\s.#]+([.][^\\\\s.#]+)*$')",message="must be a URI of dot-separated components, without white space and '#', for example realm1 or com.example.realm"
	Realm string `json:"realm,omitempty"`
	// wampcra holds the parameters of the salted keys that the procedure returns. Unknown users get a challenge with
	// the same parameters, so that it does not reveal which users exist. Salts should be 16 bytes in base64. If unset,
	// unknown users get an unsalted challenge.
	// +optional
	WampCRA *AuthenticatorCRA `json:"wampcra,omitempty"`
	// attributes selects facts about the client, such as its tenant, from the procedure's answer. A change ends the
	// sessions that the procedure has admitted.
	// +optional
	Attributes *AuthenticatorAttributes `json:"attributes,omitempty"`
	// cookie is the name of a web application's session cookie. If a client without other credentials sends it, the
	// procedure gets its value as details.ticket, and must return an authid. The cookie counts only for pages of the
	// router's own origin and of those that allowedOrigins lists, never for "*". Requires ticket or anonymous in methods.
	// +optional
	// +kubebuilder:validation:MaxLength=255
	// +kubebuilder:validation:XValidation:rule="self.matches('^[A-Za-z0-9_.-]+$')",message="must be the name of a cookie, for example session"
	Cookie string `json:"cookie,omitempty"`
}

// AuthenticatorCRA holds the PBKDF2-SHA256 parameters of the keys that an authenticator returns.
type AuthenticatorCRA struct {
	// iterations is the PBKDF2 iteration count for all users, from 100 to 10000000.
	// +required
	// +kubebuilder:validation:XValidation:rule="self >= 100 && self <= 10000000",message="must be between 100 and 10000000"
	Iterations int32 `json:"iterations"`
	// keyLength is the length of a key in bytes, before base64 encoding. From 16 to 64.
	// +optional
	// +kubebuilder:default=32
	// +kubebuilder:validation:XValidation:rule="self >= 16 && self <= 64",message="must be between 16 and 64 bytes"
	KeyLength int32 `json:"keyLength,omitempty"`
}
