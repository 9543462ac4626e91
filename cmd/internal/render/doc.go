// Package render formats the observed state of a WampCluster as text and tables. It fetches no data and reads no clock: the
// output depends only on the arguments, which include the current time.
package render
