package v1alpha1

// TokenIssuer admits clients that present a JSON Web Token of an issuer, either as a ticket or in the
// Authorization header or a cookie of the WebSocket request. Routers verify tokens with the public keys of the
// issuer, which the operator reads every minute and after a token with an unknown key. Log-ins keep working while
// the issuer or the operator is down.
// +kubebuilder:validation:XValidation:rule="has(self.role) || has(self.roleClaim)",message="must set at least one of role, roleClaim"
// +kubebuilder:validation:XValidation:rule="has(self.keysRef) || !self.issuer.startsWith('http://')",message="must be an https URL unless keysRef is set",fieldPath=".issuer"
type TokenIssuer struct {
	// issuer is the required value of the iss claim, an https URL. Its OpenID Connect discovery document
	// (/.well-known/openid-configuration) must name it too. With keysRef, it can be an http URL.
	// +required
	// +kubebuilder:validation:MaxLength=512
	// +kubebuilder:validation:XValidation:rule="self.matches('^https?://[^\\\\s?#@/]+(/[^\\\\s?#]*)?$')",message="must be an https URL, exactly as its tokens have it in iss, for example https://login.example.com/realms/shop"
	Issuer string `json:"issuer"`
	// discoveryURL is the full URL of the discovery document, if it is not below issuer, as with Azure AD B2C.
	// +optional
	// +kubebuilder:validation:MaxLength=1024
	// +kubebuilder:validation:XValidation:rule="self.matches('^https://[^\\\\s?#@/]+/[^\\\\s#]*$')",message="must be an https URL, for example https://login.example.com/.well-known/openid-configuration"
	DiscoveryURL string `json:"discoveryURL,omitempty"`
	// audience is the required value of the aud claim. Use a dedicated audience, so that these tokens are not valid
	// for other services.
	// +required
	// +kubebuilder:validation:MaxLength=255
	// +kubebuilder:validation:MinLength=1
	Audience string `json:"audience"`
	// audienceClaim is the claim that holds the audience in tokens without aud, such as client_id in Amazon Cognito
	// access tokens.
	// +optional
	// +kubebuilder:validation:MaxLength=255
	// +kubebuilder:validation:MinLength=1
	AudienceClaim string `json:"audienceClaim,omitempty"`
	// authidClaim is the claim whose value becomes the authid of the client. Defaults to sub. Choose one that users
	// cannot change. With email or phone_number, a token that marks the value as not verified is refused.
	// +optional
	// +kubebuilder:validation:MaxLength=255
	// +kubebuilder:validation:MinLength=1
	AuthIDClaim string `json:"authidClaim,omitempty"`
	// authidPrefix is put before the value of authidClaim, for example "staff:". Each further issuer needs its own, unless
	// the annotation wamp-operator.io/same-users lists both. At most 63 characters, without white space, '.' and '#'.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="self.matches('^[^\\\\s.#]*$')",message="must be text without white space, '.' and '#', for example staff:"
	AuthIDPrefix string `json:"authidPrefix,omitempty"`
	// attributes selects facts about the client, such as its tenant, from the token. A change ends the sessions whose
	// attributes it alters.
	// +optional
	Attributes *TokenAttributes `json:"attributes,omitempty"`
	// roleClaim is the claim with the client's roles: a list or a string. The scopes in scope and scp are separated by
	// spaces. If the claim lists several roles, the client gets the role that it asks for in HELLO.Details.authrole, or
	// else the one that comes first in spec.roles. Use dots for a nested claim, for example realm_access.roles.
	// +optional
	// +kubebuilder:validation:MaxLength=255
	// +kubebuilder:validation:MinLength=1
	RoleClaim string `json:"roleClaim,omitempty"`
	// role is the role of clients whose token names no role of this realm. If unset, they are refused.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:MinLength=1
	Role string `json:"role,omitempty"`
	// cookie is the name of a cookie that may carry the token, for browsers. It is accepted only from pages of the
	// router's own origin, and from those that the listener's allowedOrigins lists.
	// +optional
	// +kubebuilder:validation:MaxLength=255
	// +kubebuilder:validation:XValidation:rule="self.matches('^[A-Za-z0-9_.-]+$')",message="must be the name of a cookie, for example session"
	Cookie string `json:"cookie,omitempty"`
	// keysRef references a Secret key that holds the issuer's public keys as a JSON Web Key Set. If set, the operator
	// does not contact the issuer. Required for routers outside Kubernetes.
	// +optional
	KeysRef *SecretKeyReference `json:"keysRef,omitempty"`
	// certificateAuthority holds PEM-encoded CA certificates that the operator trusts when it fetches the keys, in
	// addition to the system roots.
	// +optional
	// +kubebuilder:validation:MaxLength=65536
	CertificateAuthority string `json:"certificateAuthority,omitempty"`
}

// ServiceAccountCredential is a ServiceAccount of the Kubernetes cluster. Its pods log in with a token
// from a projected volume, which the kubelet replaces before it expires.
type ServiceAccountCredential struct {
	// name of the ServiceAccount.
	// +required
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:MinLength=1
	Name string `json:"name"`
	// namespace of the ServiceAccount. Defaults to that of the WampRealm.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	Namespace string `json:"namespace,omitempty"`
}
