package conditions

// Reasons of a WampCluster's conditions that can also be the reason for which its rolling update waits.
const (
	// ReasonReplacingKey has these uses:
	//   - WampCluster Progressing: the gossip key is being replaced. Wait. See docs/security.md#gossip-key-rotation.
	ReasonReplacingKey = "ReplacingGossipKey"
	// ReasonSnapshotRefused has these uses:
	//   - WampCluster Progressing: an updated router cannot load the realms and procedures; the others keep serving. Use a router
	//     image of the operator's version.
	//   - WampCluster Programmed: a router cannot read the latest realms and procedures, and keeps the previous ones. Upgrade the
	//     router image to the operator's version.
	ReasonSnapshotRefused = "SnapshotRefused"
	ReasonNotHeardYet     = "NotHeardYet"
	// ReasonCertificateMissing has these uses:
	//   - WampCluster Progressing: new routers would have no valid TLS certificate. See `Stalled`.
	//   - WampCluster Stalled: the Secret with the certificate, or with the CA for client certificates, is missing or incomplete.
	//     Create the Secret.
	ReasonCertificateMissing = "CertificateMissing"
	// ReasonCertificateInvalid has these uses:
	//   - WampCluster Progressing: new routers would have no valid TLS certificate. See `Stalled`.
	//   - WampCluster Stalled: the certificate is not PEM, does not match its key, or is not valid yet. Correct the certificate.
	//     Running routers keep the last certificate that worked.
	ReasonCertificateInvalid = "CertificateInvalid"
	// ReasonCertificateExpired has these uses:
	//   - WampCluster Progressing: new routers would have no valid TLS certificate. See `Stalled`.
	//   - WampCluster Stalled: the certificate has expired, and clients refuse it. Renew it.
	ReasonCertificateExpired = "CertificateExpired"
	// ReasonRouterLost is the reason of Ready and Progressing while a router or its node does not respond.
	//
	// Uses:
	//   - WampCluster Progressing: a router or its node does not respond. Check the node that the message names. See
	//     docs/production.md#node-failures.
	ReasonRouterLost = "RouterLost"
)
