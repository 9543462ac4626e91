// Package released compares the interfaces of this source with those of every release: what users,
// their manifests, scripts, dashboards and programs rely on must go on working. It has tests alone.
//
// A folder in testdata holds the interfaces of one release, as they were:
//
//	crds/              the custom resource definitions
//	values.yaml        the values of the chart, with their defaults
//	values.schema.json what the chart accepts as values
//	commands.txt       the programs, their subcommands, and their flags with type and default
//	environment.txt    the environment variables that the programs read
//	metrics.txt        the metrics with their type and labels
//	reasons.txt        the condition types, and the reasons of conditions and events
//	routes.txt         the HTTP routes of a router's ports, with the status that a plain request gets
//	goapi.txt          the exported Go API of api/v1alpha1 and the packages below it, with JSON names
//	packages.apidiff.gz every importable package, for apidiff (see the package goapi)
//	go.mod.txt         a copy of go.mod, whose versions are minimums for users of the Go client
//	incompatible.txt   changes to those packages that a later release has made permanent
//
// testdata/runs has a file for each release with command lines, their standard output and their exit
// status. Where a release broke a script of an earlier one, the earlier file has the line.
//
// Package behavior runs the tests of each release against this source.
//
// The folder is named after the chart's version. Two releases have 0.1.0: v0.1.0 is commit fdbd8fa, and
// v0.1.0+b61ebd5 is the later one. v0.3.0 is commit 3c1fcba, v0.4.0 is 06eabda1, v0.5.0 is 7e3660bf,
// v0.6.0 is 59266c52, v0.7.0 is 7fde2f04, v0.8.0 is f17d5eba, and v0.9.0 is 89fe80b3.
//
// Whatever stands there has to be there still, unchanged, and nothing that was valid may be refused.
// Additions are free, except for exported Go names outside the packages for users (see the package goapi).
// The files of a release are never edited. A release adds its own, from the commit that is released, and
// then raises the version in Chart.yaml:
//
//	go test -C test -count=1 ./released ./released/goapi -run TestInterfaces -args -write v0.10.0
package released
