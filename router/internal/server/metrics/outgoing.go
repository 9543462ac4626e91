package metrics

import "github.com/prometheus/client_golang/prometheus"

var (
	descWebhookEvents   = describe("webhook_events_total", "Events of a webhook, by outcome: delivered, rejected (by the receiver), expired (maxAge), overflow (the queue was full).", "realm", "webhook", "outcome")
	descWebhookQueued   = describe("webhook_queued_events", "Number of events that a webhook has not delivered yet.", "realm", "webhook")
	descWebhookRequests = describe("webhook_requests_total", "Attempts to send an event, by result: 2xx, 3xx, 4xx, 5xx, error (no usable response), denied (not allowed by spec.egress, or a Secret is missing).", "realm", "webhook", "result")
	descServiceRequests = describe("service_requests_total", "Attempts to reach the HTTP service of a procedure, by result: 2xx, 3xx, 4xx, 5xx, error (no usable response), denied (not allowed by spec.egress).", "realm", "procedure", "match", "result")
)

var descOutgoing = []*prometheus.Desc{descWebhookEvents, descWebhookQueued, descWebhookRequests, descServiceRequests}

// collectOutgoing reports the totals of webhooks and HTTP services.
func (r *Collector) collectOutgoing(out sink) {
	for _, s := range r.Webhooks.Stats() {
		out.gauge(descWebhookQueued, float64(s.Queued), s.Realm, s.Name)
		for outcome, n := range s.Events {
			out.counter(descWebhookEvents, n, s.Realm, s.Name, outcome)
		}
		for result, n := range s.Requests {
			out.counter(descWebhookRequests, n, s.Realm, s.Name, result)
		}
	}
	for key, requests := range r.Realms.Services.Requests() {
		for result, n := range requests {
			out.counter(descServiceRequests, n, key.Realm, key.URI, key.Match.String(), result)
		}
	}
}
