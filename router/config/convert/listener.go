package convert

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// listener merges the options of all transports in the input file, because a WampCluster has only one client port.
type listener struct {
	endpoints                  []*endpoint
	origins                    [][]string // one list for each transport that restricts origins
	anyOrigin                  bool       // true if a transport accepts all origins
	deflate                    bool
	pingInterval               time.Duration
	minSizeLimit, maxSizeLimit float64 // range of the transports' message size limits
	anySize                    bool    // true if a transport has no message size limit
	polling                    *v1alpha1.LongPollOptions
}

// addOptions merges the options of one Crossbar.io transport into l.
func (l *listener) addOptions(o *output, kind string, transport, options *value) {
	limit, limited := options.number("max_message_size")
	if !limited {
		limit, limited = transport.number("max_message_size")
	}
	if limited && limit > 0 {
		l.minSizeLimit, l.maxSizeLimit = min(cmp.Or(l.minSizeLimit, limit), limit), max(l.maxSizeLimit, limit)
	} else {
		l.anySize = true
	}
	l.keepAlive(o, options)
	if timeout, _ := options.number("open_handshake_timeout"); timeout > 0 {
		o.clusterDoc.note("spec.limits", "handshakeTimeout has its default: here it includes the log-in.")
	}
	if kind != "websocket" {
		return
	}
	if compression := options.object("compression"); compression != nil {
		l.deflate = l.deflate || compression.object("deflate") != nil
		compression.object("deflate").skip()
	}
	origins := options.stringList("allowed_origins")
	if options.isTrue("allow_null_origin") && len(origins) > 0 && !slices.Contains(origins, "*") {
		origins = append(origins, "null")
	}
	if len(origins) == 0 {
		origins = []string{"*"}
	}
	l.allowOrigins(o, origins)
}

// keepAlive derives limits.keepAlive from a transport's auto-ping options. Crossbar.io disconnects a silent client after the
// ping interval plus the timeout, and wamp-router after three times limits.keepAlive. The result never exceeds the old
// interval, because the pings may keep a NAT mapping open.
func (l *listener) keepAlive(o *output, options *value) {
	interval, _ := options.number("auto_ping_interval")
	timeout, _ := options.number("auto_ping_timeout")
	if interval <= 0 {
		return
	}
	switch {
	case timeout > 2*interval:
		o.warn("spec.limits", "auto_ping_timeout is %v, but a client has twice keepAlive to answer a ping: decide on spec.limits.keepAlive.",
			clampedDuration(timeout/1000, 24*time.Hour))
	case timeout > 0:
		interval = (interval + timeout) / 3
		o.clusterDoc.note("spec.limits", "A silent client is disconnected after three times keepAlive, which is auto_ping_interval plus auto_ping_timeout.")
	}
	if every := clampedDuration(interval/1000, time.Hour); l.pingInterval == 0 || every < l.pingInterval {
		l.pingInterval = every
	}
}

// longPoll enables the long-poll transport at path. A WampCluster has only one such path, so further paths cause a warning.
func (l *listener) longPoll(o *output, path string, options *value) {
	if l.polling != nil {
		if path != l.polling.Path {
			o.warn("spec.listener.longPoll", "Long-poll clients of %s have to use %s.", path, l.polling.Path)
		}
		return
	}
	l.polling = &v1alpha1.LongPollOptions{Path: path}
	if path == "/ws" || path == "/" || strings.ContainsAny(path, "?# \t\r\n") || strings.Contains(path, "//") {
		l.polling.Path = "/longpoll"
		o.warn("spec.listener.longPoll", "Long-poll clients of %s have to use %s.", path, l.polling.Path)
	}
	if seconds, _ := options.number("request_timeout"); seconds > 0 {
		l.polling.PollTimeout = &metav1.Duration{Duration: clampedDuration(seconds, 5*time.Minute)}
	}
	if seconds, _ := options.number("session_timeout"); seconds > 0 {
		l.polling.IdleTimeout = &metav1.Duration{Duration: clampedDuration(seconds, time.Hour)}
	}
}

// finish writes the merged options into the WampCluster's spec. certificate and key are the names of the input's fields that
// hold the TLS file paths.
func (l *listener) finish(o *output, certificate, key string) {
	spec := &o.cluster.Spec
	if chosen := l.chosenEndpoint(); chosen != nil {
		l.setPort(o, chosen)
		l.setTLS(o, chosen, certificate, key)
	}
	l.setOrigins(o)
	if l.deflate {
		spec.Listener.WebSocket.Compression = &v1alpha1.CompressionOptions{}
	}
	spec.Listener.LongPoll = l.polling
	if l.pingInterval > 0 {
		spec.Limits.KeepAlive = &metav1.Duration{Duration: l.pingInterval}
	}
	if !l.anySize && l.maxSizeLimit > 0 {
		spec.Limits.MessageSize = clampedSize(l.maxSizeLimit, 1<<10, 16<<20)
		if l.maxSizeLimit < 1<<10 {
			o.hint("max_message_size is raised to 1Ki, the minimum of spec.limits.messageSize")
		}
	}
	if l.minSizeLimit > 0 && (l.anySize || l.minSizeLimit < l.maxSizeLimit) || l.maxSizeLimit > 16<<20 {
		o.hint("one limit of at most 16Mi applies to the messages of all clients: decide on spec.limits.messageSize")
	}
	o.clusterDoc.note("spec.service", "For clients outside of the Kubernetes cluster add: service: {type: LoadBalancer}")
}

// clampedDuration converts seconds to a duration between one second and limit.
func clampedDuration(seconds float64, limit time.Duration) time.Duration {
	return time.Duration(min(max(seconds, 1), limit.Seconds())*1000) * time.Millisecond
}

// clampedSize converts n bytes to a Quantity, clamped to the range [least, most].
func clampedSize(n float64, least, most int64) *resource.Quantity {
	return resource.NewQuantity(int64(min(max(n, float64(least)), float64(most))), resource.BinarySI)
}
