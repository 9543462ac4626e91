package httpapi

import (
	"net/http"
	"net/url"
	"testing"
	"time"
)

// The test vectors come from the senders' documentation. The signature for Stripe was computed with OpenSSL.
func TestWebhookProofs(t *testing.T) {
	at := time.Unix(1614265330, 0)
	for _, c := range []struct {
		name, secret, body string
		headers            map[string]string
	}{
		{"GitHub", "It's a Secret to Everybody", "Hello, World!", map[string]string{
			"X-Hub-Signature-256": "sha256=757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17"}},
		{"Standard Webhooks", "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw", `{"test": 2432232314}`, map[string]string{
			"Webhook-Id": "msg_p5jXN8AQM9LWM0D4loKWxJek", "Webhook-Timestamp": "1614265330",
			"Webhook-Signature": "v1a,x v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE="}},
		{"GitLab", "a token", "{}", map[string]string{"X-Gitlab-Token": "a token"}},
		{"Stripe", "whsec_test", `{"id":"evt_1"}`, map[string]string{
			"Stripe-Signature": "t=1614265330,v1=00,v1=347e9afe3d74ec4c5cbefd270edc9246513ae3da7b375223e302560fbd4146eb,v0=x"}},
	} {
		r := &http.Request{Header: http.Header{}}
		for name, value := range c.headers {
			r.Header.Set(name, value)
		}
		credentials, why := webhookCredentials(r, "sender", at)
		if why != "" {
			t.Errorf("%s: the headers are refused: %s", c.name, why)
			continue
		}
		if !credentials.verifier([]byte(c.secret), []byte(c.body)) {
			t.Errorf("%s: a correct signature is refused", c.name)
		}
		if credentials.verifier([]byte("another"), []byte(c.body)) || c.name != "GitLab" && credentials.verifier([]byte(c.secret), []byte(c.body+" ")) {
			t.Errorf("%s: a wrong signature is accepted", c.name)
		}
		if _, why := webhookCredentials(r, "sender", at.Add(time.Hour)); (why != "") != (c.name == "Stripe" || c.name == "Standard Webhooks") {
			t.Errorf("%s: refusal after an hour = %q, want one only for schemes with a timestamp", c.name, why)
		}
	}
}

// The nonce of a signed request may be an integer of any size, as in Crossbar.io.
func TestNonceOfSignedRequests(t *testing.T) {
	at := time.Unix(1614265330, 0).UTC()
	for nonce, valid := range map[string]bool{"340282366920938463463374607431768211455": true, "-5": true, "1.5": false, "1\n": false, "x": false} {
		query := url.Values{"key": {"k"}, "timestamp": {at.Format(time.RFC3339)}, "seq": {"1"}, "nonce": {nonce}, "signature": {"AA"}}
		if _, why := signatureOf(query, "", at); (why == "") != valid {
			t.Errorf("nonce %q: refusal = %q, want valid = %v", nonce, why, valid)
		}
	}
}
