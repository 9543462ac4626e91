// Package build determines the version that a program prints.
package build

import (
	"regexp"
	"runtime/debug"
)

// sourceVersion is the version under which this source tree is, or will be, released. It equals the Helm chart's appVersion.
const sourceVersion = "v0.17.0"

// pseudoVersion matches the version that Go assigns to an untagged commit. The capture group is the commit hash.
var pseudoVersion = regexp.MustCompile(`[-.]\d{14}-([0-9a-f]{12}(?:\+dirty)?)$`)

// Version returns the version of this program. It returns its argument, which comes from -ldflags "-X main.version=…",
// unless that is empty. Otherwise it uses the main module's version from the build information, as recorded by go install.
func Version(set string) string {
	if set != "" {
		return set
	}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "dev"
	}
	return moduleVersion(info.Main.Version)
}

// moduleVersion converts the main module's version to the version to print. It replaces a pseudo-version, which begins with
// the last tag or with v0.0.0, and so would name a release that is older than the program.
func moduleVersion(version string) string {
	if version == "" || version == "(devel)" {
		return "dev"
	}
	if found := pseudoVersion.FindStringSubmatch(version); found != nil {
		return sourceVersion + "-dev-" + found[1]
	}
	return version
}
