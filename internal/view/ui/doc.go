// Package ui serves a read-only web page with the live state of a cluster of routers: services, incidents, routers,
// procedures and sessions.
//
// A [Source] lists the routers. While the page is open in a browser, the server reads the routers' state streams (GET
// /v1/state). It also polls their call counters, and the round-robin rotations of the visible procedures (GET /v1/activity).
// Browsers receive changes as server-sent events. Data from before a page was opened comes from the routers too: GET
// /v1/ended returns the failed calls, GET /v1/history the incidents, and GET /v1/series the data for the charts.
//
// The server writes the headline (headline.go), and calls nothing served without fresh evidence from the routers (evidence.go).
//
// WAMP clients choose the names that the page shows, so the page renders them as text, never as HTML.
package ui
