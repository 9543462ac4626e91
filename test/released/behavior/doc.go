// Package behavior runs the black-box tests of each release against the programs of the current source. It has only tests.
//
// A change can rewrite the test that would have noticed it. The tests of a release come from git, so they stay as they
// were. They run in a temporary tree that has the product and the client packages of this source, and the release's
// tests, test support, examples and manual. Imports of internal packages that have moved are rewritten, and so are private
// names that have changed (names_test.go). A test file that still does not compile is left out, which is a failure unless
// testdata lists the file.
//
// A test may fail only if it demands a wrong result. testdata has a file for each release that lists those tests, which
// are skipped, with the result that was corrected.
//
// LEVEL=gate runs a quick part of the previous release's tests, and LEVEL=long all tests of all releases. To repeat a failure:
//
//	make test-released LEVEL=long PKG=./test/released/behavior RUN=TestReleases/v0.5.0/failover TESTFLAGS=-behavior.tests=TestName
//
// With a name that no test has, that command only reports the files that no longer compile.
package behavior
