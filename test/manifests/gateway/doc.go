// Package gateway checks the manifests of docs/network.md with the definitions of Gateway API, which no
// other part of the project depends on.
package gateway
