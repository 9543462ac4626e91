package metrics

import (
	"cmp"
	"maps"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/wamp-operator/wamp-operator/router/internal/outgoing"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

var (
	descWebhookEvents   = describe("webhook_events_total", "Events of a webhook, by outcome: delivered, rejected (by the receiver), expired (maxAge), overflow (the queue was full).", "realm", "webhook", "outcome")
	descWebhookQueued   = describe("webhook_queued_events", "Number of events that a webhook has not delivered yet.", "realm", "webhook")
	descWebhookRequests = describe("webhook_requests_total", "Attempts to send an event, by result: 2xx, 3xx, 4xx, 5xx, error (no usable response), denied (not allowed by spec.egress, or a Secret is missing).", "realm", "webhook", "result")
	descServiceRequests = describe("service_requests_total", "Attempts to reach the HTTP service of a procedure, by result: 2xx, 3xx, 4xx, 5xx, error (no usable response), denied (not allowed by spec.egress).", "realm", "procedure", "match", "result")
)

var descOutgoing = []*prometheus.Desc{descWebhookEvents, descWebhookQueued, descWebhookRequests, descServiceRequests}

// collectOutgoing emits the metrics of outgoing webhooks, and of procedures that HTTP services implement.
func (col *Collector) collectOutgoing(out *sink) {
	webhooks := col.Webhooks.Stats()
	slices.SortFunc(webhooks, func(a, b outgoing.WebhookStats) int {
		return cmp.Or(cmp.Compare(a.Realm, b.Realm), cmp.Compare(a.Name, b.Name))
	})
	for _, s := range webhooks {
		of := out.forRealm(s.Realm, s.Name)
		of.gauge(descWebhookQueued, float64(s.Queued))
		for outcome, n := range s.Events {
			of.counter(descWebhookEvents, n, outcome)
		}
		for result, n := range s.Requests {
			of.counter(descWebhookRequests, n, result)
		}
	}
	services := col.Realms.Services.Requests()
	for _, key := range slices.SortedFunc(maps.Keys(services), registry.ProcedureKey.Compare) {
		for result, n := range services[key] {
			out.forRealm(key.Realm, key.URI, key.Match.String()).counter(descServiceRequests, n, result)
		}
	}
}
