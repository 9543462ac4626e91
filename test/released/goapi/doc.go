// Package goapi compares every importable package of the module with each release, using apidiff.
// It has only tests. The parent package describes the recorded files.
package goapi
