// Package ssa writes objects by server-side apply: one field owner for what the operator wants,
// another for status, and nothing written that is not different.
//
// This package is not a public API. Its released names keep working.
package ssa
