package main

import (
	"strings"

	"github.com/wamp-operator/wamp-operator/cmd/internal/build"
)

// version is set by -ldflags "-X main.version=…".
var version string

// versionString returns the version of this program.
func versionString() string { return build.Version(version) }

// defaultRouterImage returns the router image that has the same version as the operator.
func defaultRouterImage() string { return routerRepository + ":" + tag(versionString()) }

// tag returns the image tag for a version. Unlike Git tags, image tags have no leading "v".
func tag(version string) string {
	if len(version) > 1 && version[0] == 'v' && version[1] >= '0' && version[1] <= '9' {
		version = version[1:]
	}
	return strings.ReplaceAll(version, "+", "_") // + is not allowed in a tag
}
