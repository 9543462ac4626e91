package broker

// ReservedOptions lists the names that routers read or write themselves. Routers pass none of them on as an event's custom option,
// so a publisher can neither forge a router's detail nor reveal whom it has addressed. The Python and JavaScript packages
// refuse the same names, and their tests read this file.
var ReservedOptions = []string{
	"_lost",
	"_notice",
	"_outage",
	"_position",
	"_suspect",
	"_term",
	"_thruway_eligible_authids",
	"_thruway_eligible_authroles",
	"_traceparent",
	"_tracestate",
}
