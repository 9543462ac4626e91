// Package dialing has what the Go client and the commands need to connect to a router: credential files that are read anew
// for each log-in, TLS configurations that follow such files, HTTP proxies, and addresses that are safe to print.
package dialing
