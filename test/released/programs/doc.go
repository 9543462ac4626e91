// Package programs runs ordinary programs of earlier releases. It has only tests.
//
// Package released compares names and formats, and package behavior runs what a release has tested. A change can pass both and
// still break a program that relied on something which no test stated. Each scenario here is such a program. It states its outcome
// and the release that it comes from, and runs twice: with the router, the command and the client packages of this source, and
// with those of that release. The second run is the control. If it fails, the scenario describes no behavior of that release.
//
// To add a scenario, write a test that calls compare, and put its Python or JavaScript into testdata. That code must
// use only what the release had. A changed rule gets two scenarios: the program that needs the change, which states the
// release's result as wrongOutcome, and the program that relies on the old behavior. Both releases get the same program and
// manifest: if it needs a changed setting (scenario.remedy), the change breaks compatibility.
// Only scenarios of releases before 0.8.0 may set a remedy.
//
//	make test-released LEVEL=long PKG=./test/released/programs RUN=Testament
package programs
