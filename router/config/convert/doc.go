// Package convert turns configurations of Crossbar.io, nexus and Bondy into the resources of this project. What has no
// counterpart becomes a comment, at the place where a reader looks for it.
//
// This package is not a public API. Its released names keep working.
package convert
