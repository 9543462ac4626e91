//go:build !goexperiment.jsonv2

package govalue

import jsonv2 "github.com/goccy/go-json/v2"

// This encoding/json calls no methods but those that the library calls too. See methods_v2.go.
var (
	standardMarshalers   *jsonv2.Marshalers
	standardUnmarshalers *jsonv2.Unmarshalers
)
