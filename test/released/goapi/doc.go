// Package goapi compares every importable package of the module with each release, using apidiff.
// The fields of an internal type count as released if an importable package returns that type.
// The package also checks that only the packages for users gain exported names, since each released name has to be kept.
// The exceptions are listed in exported.txt.
// It has only tests. The parent package describes the recorded files.
package goapi
