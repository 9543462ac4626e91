// Package goapi compares every importable package of the module with each release, using apidiff.
// It also checks that only the packages for users gain exported names, since each released name has to be kept.
// The exceptions are listed in exported.txt.
// It has only tests. The parent package describes the recorded files.
package goapi
