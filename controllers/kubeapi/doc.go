// Package kubeapi holds what the operator needs to know about the API server. It writes objects with server-side apply, and
// skips writes that would change nothing. Owned objects and statuses have separate field managers. It also classifies the API
// server's errors, writes statuses to CRDs that are older than the operator, and tolerates stored values that Go cannot decode.
package kubeapi
