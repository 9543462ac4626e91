// Package ssa writes objects by server-side apply: one field owner for what the operator wants,
// another for status, and nothing written that is not different.
//
// This package is importable only for compatibility: its released names keep working.
package ssa
