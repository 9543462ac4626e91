// Package crd embeds the CustomResourceDefinitions of this folder, and passes them to internal/rules/schemas when it is
// imported. It has no exported names.
package crd

import (
	"embed"

	"github.com/wamp-operator/wamp-operator/internal/rules/schemas"
)

//go:embed wamp-operator.io_*.yaml
var files embed.FS

func init() { schemas.Register(files) }
