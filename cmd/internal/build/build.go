// Package build knows how a program was built.
package build

import (
	"regexp"
	"runtime/debug"
)

// source is the release that this source leads to. It is the appVersion of the chart.
const source = "v0.13.0"

// pseudoVersion matches the version that Go gives to a commit without a tag. Its group is the commit.
var pseudoVersion = regexp.MustCompile(`[-.]\d{14}-([0-9a-f]{12}(?:\+dirty)?)$`)

// Version returns the version of this program: set, which comes from -ldflags "-X main.version=…", or else that of the
// module that it was built from, as go install has it.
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

// moduleVersion returns the version to print for a version of the module. A pseudo-version begins with the last tag,
// or with v0.0.0, and so would name a release that is older than the program.
func moduleVersion(version string) string {
	if version == "" || version == "(devel)" {
		return "dev"
	}
	if found := pseudoVersion.FindStringSubmatch(version); found != nil {
		return source + "-dev-" + found[1]
	}
	return version
}
