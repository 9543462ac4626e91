package conditions

// Reasons of a WampCluster's conditions that can also be the reason for which its rolling update waits.
const (
	ReasonReplacingKey       = "ReplacingGossipKey"
	ReasonSnapshotRefused    = "SnapshotRefused"
	ReasonNotHeardYet        = "NotHeardYet"
	ReasonCertificateMissing = "CertificateMissing"
	ReasonCertificateInvalid = "CertificateInvalid"
	ReasonCertificateExpired = "CertificateExpired"
	// ReasonRouterLost is the reason of Ready and Progressing while a router or its node does not respond.
	ReasonRouterLost = "RouterLost"
)
