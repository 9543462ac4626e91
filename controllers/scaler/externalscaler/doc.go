// Package externalscaler has the generated code of KEDA's gRPC protocol for external scalers.
//
// This package is importable only for compatibility: its released names keep working.
package externalscaler
