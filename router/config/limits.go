package config

import (
	"cmp"
	"fmt"
	"math"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/transport"
)

// defaultLimits fills in the defaults of limits and transports.
func defaultLimits(cfg *v1alpha1.RouterConfiguration) {
	l := &cfg.Limits
	defaultSize(&l.MessageSize, "16Mi")
	defaultSize(&l.HandshakeSize, "64Ki")
	defaultNumber(&l.URILength, 4096)
	defaultNumber(&l.URIComponents, 128)
	defaultSize(&l.OutboundSoft, "1Mi")
	defaultSize(&l.OutboundHard, "64Mi")
	defaultNumber(&l.Connections, 50_000)
	defaultNumber(&l.ConnectionsPerAddress, 0)
	defaultNumber(&l.MessagesPerSecond, 0)
	defaultNumber(&l.MessageBurst, *l.MessagesPerSecond)
	defaultNumber(&l.CallsInFlight, 65_536)
	defaultSize(&l.CallMemory, "32Mi")
	defaultNumber(&l.Registrations, 10_000)
	defaultNumber(&l.Subscriptions, 10_000)
	defaultNumber(&l.SessionsPerPrincipal, 0)
	defaultDuration(&l.HandshakeTimeout, 10*time.Second)
	defaultDuration(&l.WriteTimeout, 10*time.Second)
	defaultDuration(&l.KeepAlive, 30*time.Second)
	if c := cfg.WebSocket.Compression; c != nil {
		defaultSize(&c.MinSize, "256")
		switch {
		case c.Level == 0 && c.ContextTakeover:
			c.Level = 7
		case c.Level == 0:
			c.Level = 1
		}
	}
	if p := cfg.LongPoll; p != nil {
		p.Path = cmp.Or(p.Path, "/longpoll")
		defaultDuration(&p.PollTimeout, 10*time.Second)
		defaultDuration(&p.IdleTimeout, 30*time.Second)
	}
	if u := cfg.UnixSocket; u != nil {
		u.Mode = cmp.Or(u.Mode, "0660")
	}
	if t := cfg.TLS; t != nil && t.ClientAuth == "" {
		t.ClientAuth = v1alpha1.ClientAuthNone
		if t.ClientCAFile != "" {
			t.ClientAuth = v1alpha1.ClientAuthRequest
		}
	}
}

func defaultSize(q **resource.Quantity, text string) {
	if *q == nil {
		value := resource.MustParse(text)
		*q = &value
	}
}

func defaultNumber(n **int32, value int32) {
	if *n == nil {
		*n = &value
	}
}

func defaultDuration(d **metav1.Duration, value time.Duration) {
	if *d == nil {
		*d = &metav1.Duration{Duration: value}
	}
}

// validator collects the validation errors of a RouterConfiguration's limits and transports.
type validator struct{ errs field.ErrorList }

func (v *validator) invalid(path *field.Path, value any, format string, args ...any) {
	v.errs = append(v.errs, field.Invalid(path, value, fmt.Sprintf(format, args...)))
}

func (v *validator) size(path *field.Path, q *resource.Quantity, low, high string) {
	if l, h := resource.MustParse(low), resource.MustParse(high); q.Cmp(l) < 0 || q.Cmp(h) > 0 {
		v.invalid(path, q.String(), "must be between %s and %s", low, high)
	}
}

func (v *validator) duration(path *field.Path, d *metav1.Duration, low, high time.Duration) {
	if d.Duration < low || d.Duration > high {
		v.invalid(path, d.Duration, "must be a time from %s to %s, for example 10s", shortDuration(low), shortDuration(high))
	}
}

// maxCountLimit is the highest value allowed for a limit on a count, such as limits.connections.
const maxCountLimit = 10_000_000

func (v *validator) count(path *field.Path, n *int32) {
	if *n < 0 || *n > maxCountLimit {
		v.invalid(path, *n, "must be between 0 (no limit) and %d", maxCountLimit)
	}
}

func (v *validator) number(path *field.Path, n *int32, low, high int32) {
	if *n < low || *n > high {
		v.invalid(path, *n, "must be between %d and %d", low, high)
	}
}

// maxRoles is the maximum number of entries in limits.rateExempt.roles.
const maxRoles = 256

func (v *validator) roles(path *field.Path, roles []v1alpha1.RealmRole) {
	if len(roles) == 0 || len(roles) > maxRoles {
		v.invalid(path, len(roles), "must list 1 to %d roles", maxRoles)
	}
	for i, role := range roles {
		if role.Realm == "" || role.Role == "" {
			v.invalid(path.Index(i), "", "both realm and role are needed, for example {realm: shop, role: backend}")
		}
	}
}

// shortDuration formats d without trailing zero units: 5m instead of 5m0s.
func shortDuration(d time.Duration) string {
	text := d.String()
	if s, ok := strings.CutSuffix(text, "m0s"); ok {
		text = s + "m"
	}
	if s, ok := strings.CutSuffix(text, "h0m"); ok {
		text = s + "h"
	}
	return text
}

func validateLimits(l *v1alpha1.RouterLimits) field.ErrorList {
	var b validator
	path := field.NewPath("limits")
	b.size(path.Child("messageSize"), l.MessageSize, "1Ki", "16Mi")
	b.size(path.Child("handshakeSize"), l.HandshakeSize, "1Ki", "16Mi")
	b.number(path.Child("uriLength"), l.URILength, 255, 65_535)
	b.number(path.Child("uriComponents"), l.URIComponents, 8, 1024)
	b.size(path.Child("callMemory"), l.CallMemory, "64Ki", "4Gi")
	if l.Memory != nil {
		b.size(path.Child("memory"), l.Memory, "16Mi", "1Ti")
	}
	b.size(path.Child("outboundSoft"), l.OutboundSoft, "4Ki", "1Gi")
	b.size(path.Child("outboundHard"), l.OutboundHard, "4Ki", "4Gi")
	if l.OutboundHard.Cmp(*l.OutboundSoft) < 0 {
		b.invalid(path.Child("outboundHard"), l.OutboundHard.String(), "it must not be below outboundSoft, which is %s", l.OutboundSoft)
	}
	if l.OutboundHard.Cmp(*l.MessageSize) < 0 {
		b.invalid(path.Child("outboundHard"), l.OutboundHard.String(), "it must not be below messageSize, which is %s", l.MessageSize)
	}
	b.count(path.Child("connections"), l.Connections)
	b.count(path.Child("connectionsPerAddress"), l.ConnectionsPerAddress)
	b.count(path.Child("messagesPerSecond"), l.MessagesPerSecond)
	b.count(path.Child("messageBurst"), l.MessageBurst)
	b.count(path.Child("callsInFlight"), l.CallsInFlight)
	b.count(path.Child("registrations"), l.Registrations)
	b.count(path.Child("subscriptions"), l.Subscriptions)
	b.count(path.Child("sessionsPerPrincipal"), l.SessionsPerPrincipal)
	if *l.MessageBurst > 0 && *l.MessagesPerSecond == 0 {
		b.invalid(path.Child("messageBurst"), *l.MessageBurst, "without messagesPerSecond it limits nothing: write both, or neither")
	}
	if l.RateExempt != nil {
		b.roles(path.Child("rateExempt", "roles"), l.RateExempt.Roles)
	}
	b.duration(path.Child("handshakeTimeout"), l.HandshakeTimeout, 100*time.Millisecond, 5*time.Minute)
	b.duration(path.Child("writeTimeout"), l.WriteTimeout, 100*time.Millisecond, 10*time.Minute)
	if l.KeepAlive.Duration != 0 {
		b.duration(path.Child("keepAlive"), l.KeepAlive, time.Second, time.Hour)
	}
	return b.errs
}

func validateTransports(cfg *v1alpha1.RouterConfiguration) field.ErrorList {
	var b validator
	if t := cfg.TLS; t != nil {
		path := field.NewPath("tls")
		if t.CertFile == "" || t.KeyFile == "" {
			b.invalid(path, "", "both certFile and keyFile are needed")
		}
		switch t.ClientAuth {
		case v1alpha1.ClientAuthNone:
		case v1alpha1.ClientAuthRequest, v1alpha1.ClientAuthRequire:
			if t.ClientCAFile == "" {
				b.invalid(path.Child("clientAuth"), t.ClientAuth, "clientCAFile is needed too")
			}
		default:
			b.invalid(path.Child("clientAuth"), t.ClientAuth, "write None, Request or Require")
		}
	}
	if u := cfg.UnixSocket; u != nil {
		path := field.NewPath("unixSocket")
		if u.Path == "" {
			b.invalid(path.Child("path"), u.Path, "must be the path of the socket's file, for example /run/wamp/router.sock")
		}
		if _, err := fileMode(u.Mode); err != nil {
			b.invalid(path.Child("mode"), u.Mode, "must be the mode of the file in octal and in quotes, for example \"0660\"")
		}
	}
	if p := cfg.ProxyProtocol; p != nil {
		path := field.NewPath("proxyProtocol", "trustedSources")
		if len(p.TrustedSources) == 0 {
			b.invalid(path, "", "must list the networks that the load balancers connect from, for example [192.0.2.0/28]")
		}
		b.networks(path, p.TrustedSources)
	}
	b.networks(field.NewPath("trustedProxies"), cfg.TrustedProxies)
	for i, origin := range cfg.WebSocket.AllowedOrigins {
		if err := transport.CheckOrigins([]string{origin}); err != nil {
			b.invalid(field.NewPath("webSocket", "allowedOrigins").Index(i), origin, "%s", strings.TrimPrefix(err.Error(), strconv.Quote(origin)+" is "))
		}
	}
	if c := cfg.WebSocket.Compression; c != nil {
		path := field.NewPath("webSocket", "compression")
		if c.Level < 1 || c.Level > 9 {
			b.invalid(path.Child("level"), c.Level, "must be between 1 (fast) and 9 (small)")
		}
		b.size(path.Child("minSize"), c.MinSize, "1", "16Mi")
	}
	if p := cfg.LongPoll; p != nil {
		path := field.NewPath("longPoll")
		if !strings.HasPrefix(p.Path, "/") || strings.HasSuffix(p.Path, "/") || p.Path == "/ws" {
			b.invalid(path.Child("path"), p.Path, "must be a path that begins with a slash and does not end in one, and is not /ws, for example /longpoll")
		}
		b.duration(path.Child("pollTimeout"), p.PollTimeout, time.Second, 5*time.Minute)
		b.duration(path.Child("idleTimeout"), p.IdleTimeout, time.Second, time.Hour)
	}
	return b.errs
}

// networks records an error for each text that is neither a CIDR prefix nor an IP address.
func (v *validator) networks(path *field.Path, texts []string) {
	for i, text := range texts {
		if _, err := parseNetwork(text); err != nil {
			v.invalid(path.Index(i), text, "must be a network or an address, for example 192.0.2.0/28")
		}
	}
}

// parseNetwork parses a CIDR prefix, or a single IP address as a /32 or /128 prefix. It converts the IPv4-mapped form to
// IPv4, because the addresses of peers are compared in that form.
func parseNetwork(text string) (netip.Prefix, error) {
	if ip, err := netip.ParseAddr(text); err == nil {
		ip = ip.Unmap().WithZone("")
		return netip.PrefixFrom(ip, ip.BitLen()), nil
	}
	prefix, err := netip.ParsePrefix(text)
	prefix = prefix.Masked()
	if prefix.Addr().Is4In6() {
		const mappingBits = 96 // the length of ::ffff:0:0/96
		prefix = netip.PrefixFrom(prefix.Addr().Unmap(), prefix.Bits()-mappingBits)
	}
	return prefix, err
}

func fileMode(text string) (uint32, error) {
	mode, err := strconv.ParseUint(text, 8, 32)
	if err == nil && mode > 0o777 {
		err = strconv.ErrRange
	}
	return uint32(mode), err
}

func bytesOf(q *resource.Quantity) int { return int(min(q.Value(), math.MaxInt)) }
