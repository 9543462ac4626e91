// Package externalscaler has the generated code of KEDA's gRPC protocol for external scalers.
package externalscaler
