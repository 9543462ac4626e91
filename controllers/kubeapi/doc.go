// Package kubeapi writes objects with server-side apply, and skips writes that would change nothing. Owned objects and statuses
// have separate field managers.
//
// This package is not a public API.
package kubeapi
