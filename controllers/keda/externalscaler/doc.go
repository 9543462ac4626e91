// Package externalscaler has the generated code of KEDA's gRPC protocol for external scalers.
//
// This package is not a public API.
package externalscaler
