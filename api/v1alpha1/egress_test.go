package v1alpha1

import (
	"net/netip"
	"strings"
	"testing"
)

func allowing(hosts string) *Egress {
	e := &Egress{}
	for host := range strings.FieldsSeq(hosts) {
		e.Allow = append(e.Allow, EgressRule{Host: host})
	}
	return e
}

func TestEgressURLs(t *testing.T) {
	onlyTLS := &Egress{Allow: []EgressRule{{Host: "a.test", Ports: []int32{443}}}}
	for _, c := range []struct {
		egress    *Egress
		url, want string
	}{
		{nil, "https://a.test", "host a.test (port 443) is not allowed"},
		{allowing("a.test"), "https://A.test./x", ""},
		{allowing("a.test"), "https://b.a.test", "not allowed"},
		{allowing("*.a.test"), "https://c.b.a.test", ""},
		{allowing("*.a.test"), "https://a.test", "not allowed"},
		{allowing("*.a.test"), "https://ba.test", "not allowed"},
		{allowing("*.0.1"), "http://10.0.0.1", "not allowed"},
		{allowing("10.0.0.0/8"), "http://10.0.0.1", ""},
		{allowing("10.0.0.0/8"), "http://a.test", "not allowed"},
		{allowing("*"), "http://localhost", "not allowed"},
		{allowing("* ::/0"), "http://[fe80::1%25eth0]", "not allowed"},
		{allowing("* *.cluster.local"), "https://kubernetes.default.svc.cluster.local", "not allowed"},
		{allowing("kubernetes.default.svc"), "https://kubernetes.default.svc", ""},
		{onlyTLS, "https://a.test", ""},
		{onlyTLS, "http://a.test", "(port 80) is not allowed"},
		{onlyTLS, "https://a.test:65979", "from 1 to 65535"},
		{&Egress{Allow: onlyTLS.Allow, CertificateAuthority: "x"}, "https://a.test", "no certificate in PEM"},
	} {
		err := c.egress.CheckURL(c.url)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s with %v: %v, want %q", c.url, c.egress, err, c.want)
		}
	}
}

func TestEgressAddresses(t *testing.T) {
	const wide = "* *.test a.test 0.0.0.0/0 ::/0 10.0.0.0/8"
	api := netip.MustParseAddr("10.96.0.1")
	for _, c := range []struct {
		rules, host, addresses string
		want                   bool
	}{
		{wide, "a.test", "127.0.0.1 127.9.9.9 ::1 0.0.0.0 :: ::ffff:127.0.0.1 64:ff9b::7f00:1", false},
		{wide, "a.test", "169.254.169.254 ::ffff:169.254.0.1 fe80::1%eth0 fd00:ec2::254 100.100.100.200", false},
		{wide, "a.test", "10.96.0.1 ::ffff:10.96.0.1", false},
		{"a.test", "a.test", "10.96.0.2 192.0.2.1 fd00::1", true},
		{"*", "a.test", "192.0.2.1 2001:db8::1 64:ff9b::c000:201", true},
		{"*", "a.test", "10.0.0.1 192.168.0.1 100.64.0.1 fd00::1 224.0.0.1", false},
		{"a.test 127.0.0.0/8 169.254.1.1 10.96.0.1", "a.test", "127.0.0.2 169.254.1.1 10.96.0.1", true},
		{"a.test 169.254.1.1 localhost kubernetes.default.svc", "a.test", "169.254.1.2 127.0.0.1 10.96.0.1", false},
		{"localhost", "localhost", "127.0.0.1 ::1", true},
		{"localhost", "localhost", "169.254.1.1", false},
		{"kubernetes.default.svc", "kubernetes.default.svc", "10.96.0.1", true},
	} {
		for address := range strings.FieldsSeq(c.addresses) {
			err := allowing(c.rules).CheckAddress(c.host, netip.AddrPortFrom(netip.MustParseAddr(address), 443), api)
			if (err == nil) != c.want {
				t.Errorf("%s at %s with %q: %v, want allowed: %v", c.host, address, c.rules, err, c.want)
			}
		}
	}
}
