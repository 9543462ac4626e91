// Package config reads the files of a router: its RouterConfiguration, the documents that it serves,
// its keys and its peers. It fills in defaults, and reports each problem with file and line. Changed
// files are read again while the router runs.
//
// This package is not a public API. Its released names keep working.
package config
