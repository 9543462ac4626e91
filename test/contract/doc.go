// Package contract tests that the clients for Python, JavaScript and Go do their part in each failover guarantee. Each
// scenario is written once, and runs the program of each language in programs/ against router processes.
//
// A program is started as "service" or as "caller", with its settings in the environment. It prints each event as one line
// of JSON, and its log to standard error. programs/program.py is the reference.
//
// The service registers the procedures of the WampService billing, runs the jobs that JOBS names, and with MAIL=1 also
// serves the WampService mail. With UNLISTED=1 its first procedure belongs to no WampService, and with POOL=1 it is a worker
// of the WampService pool. With LISTEN=1 it has event handlers, and with ACTIVE=1 it prints the changes of service.active.
// The caller reads one command a line and runs all concurrently.
// With FOLLOW it follows a topic, and AUTHEXTRA has its authextra as JSON.
//
// Two further programs have tables of their own: habits, in habits_test.go, and gateway, in fleet_test.go. The program values belongs
// to the property test in values_test.go.
//
// No assertion depends on the speed of the machine. Leases and timeouts last minutes, unless a scenario needs one to run
// out. Such a scenario asserts only what holds after any number of further failovers.
package contract
