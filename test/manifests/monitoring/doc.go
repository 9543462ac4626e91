// Package monitoring checks that the alerts and the dashboard use only metrics and labels that the operator and the routers export.
package monitoring
