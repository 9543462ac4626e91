package v1alpha1

// Egress lists where routers may send the HTTP requests of webhooks and procedures.
type Egress struct {
	// allow lists the allowed hosts, at most 128. Loopback and link-local addresses and the Kubernetes API must be
	// listed explicitly, even if an allowed name or a redirect leads to them.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=128
	Allow []EgressRule `json:"allow,omitempty"`
	// certificateAuthority holds PEM-encoded CA certificates that routers trust for these requests, in addition to the
	// system roots.
	// +optional
	// +kubebuilder:validation:MaxLength=65536
	CertificateAuthority string `json:"certificateAuthority,omitempty"`
}

// EgressRule allows requests to a host.
type EgressRule struct {
	// host is compared with the host in a URL. It is a name in lower case, *.example.com for all names
	// below a domain, an IP address, a range such as 10.8.0.0/16, or * for all hosts with a public address.
	// +required
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self == '*' || self.matches('^([*][.])?[-_a-z0-9]+([.][-_a-z0-9]+)*$') || isIP(self) || isCIDR(self)",message="must be a host in lower case without scheme and port, for example api.example.com, *.example.com, 10.8.0.1, 10.8.0.0/16 or *"
	Host string `json:"host"`
	// ports lists the allowed ports. If unset, all ports are allowed.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:XValidation:rule="self.all(p, p >= 1 && p <= 65535)",message="must be between 1 and 65535"
	Ports []int32 `json:"ports,omitempty"`
}
