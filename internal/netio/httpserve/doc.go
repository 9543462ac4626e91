// Package httpserve protects the router's HTTP servers from DNS rebinding, slow readers and overlapping scrapes.
package httpserve
