package httpapi

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// webhookParameter is the query parameter that marks a request as a webhook, whose whole body is the payload. Its value is
// the authid of the principal whose secret verifies the signature. If the value is empty, the request is authenticated like
// any other.
const webhookParameter = "webhook"

// webhookSchemes lists the headers with which senders of webhooks authenticate, each with its parser. GitLab sends a plain
// token; the others sign the body.
var webhookSchemes = []struct {
	header string
	scheme v1alpha1.SignatureScheme
	read   func(r *http.Request, value string, now time.Time) (proves signatureVerifier, why string)
}{
	{"X-Hub-Signature-256", v1alpha1.SchemeGitHub, gitHubVerifier},
	{"X-Gitlab-Token", v1alpha1.SchemeGitLab, gitLabVerifier},
	{"Stripe-Signature", v1alpha1.SchemeStripe, stripeVerifier},
	{"Webhook-Signature", v1alpha1.SchemeStandardWebhooks, standardWebhooksVerifier},
}

var (
	// credentialHeaders are the headers of a webhook that are never passed on to subscribers or callees.
	credentialHeaders = []string{"Authorization", "Proxy-Authorization", "Cookie"}
	// secretHeaders are credentialHeaders plus the headers that carry a webhook's signature or token.
	secretHeaders = append([]string{"X-Gitlab-Token", "X-Hub-Signature", "X-Hub-Signature-256", "Stripe-Signature", "Webhook-Signature"}, credentialHeaders...)
)

// webhookCredentials returns the credentials of a webhook, or why they are not well-formed.
func webhookCredentials(r *http.Request, authID string, now time.Time) (c *Credentials, why string) {
	for _, p := range webhookSchemes {
		value := r.Header.Get(p.header)
		if value == "" {
			continue
		}
		c = &Credentials{Method: auth.WampCRA, AuthID: authID, scheme: p.scheme}
		c.verifier, why = p.read(r, value, now)
		if signature := r.Header.Get("Webhook-Signature"); signature != "" && p.scheme != v1alpha1.SchemeStandardWebhooks {
			// The request also has a Standard Webhooks signature, which serves as a fallback. If that is malformed, only
			// p.header is checked.
			c.fallbackVerifier, _ = standardWebhooksVerifier(r, signature, now)
		}
		return c, why
	}
	names := make([]string, 0, len(webhookSchemes))
	for _, p := range webhookSchemes {
		names = append(names, p.header)
	}
	return nil, "the webhook has no signature: it needs one of the headers " + strings.Join(names, ", ")
}

func hmacSHA256(secret []byte, parts ...[]byte) []byte {
	h := hmac.New(sha256.New, secret)
	for _, part := range parts {
		h.Write(part)
	}
	return h.Sum(nil)
}

// gitHubVerifier returns a verifier for the header X-Hub-Signature-256, or the reason why value is malformed. It follows
// GitHub's "Validating webhook deliveries".
func gitHubVerifier(_ *http.Request, value string, _ time.Time) (signatureVerifier, string) {
	signature, err := hex.DecodeString(strings.TrimPrefix(value, "sha256="))
	if err != nil {
		return nil, "the header X-Hub-Signature-256 is malformed"
	}
	return func(secret, body []byte) bool { return hmac.Equal(signature, hmacSHA256(secret, body)) }, ""
}

// gitLabVerifier returns a verifier that compares value, the token of a GitLab webhook, with the secret in constant time.
func gitLabVerifier(_ *http.Request, value string, _ time.Time) (signatureVerifier, string) {
	given := sha256.Sum256([]byte(value))
	return func(secret, _ []byte) bool {
		wanted := sha256.Sum256(secret)
		return subtle.ConstantTimeCompare(given[:], wanted[:]) == 1
	}, ""
}

// stripeVerifier returns a verifier for the header Stripe-Signature, or the reason why value is invalid. The header is
// t=TIME,v1=SIGNATURE, with one v1 for each of Stripe's currently valid secrets.
func stripeVerifier(_ *http.Request, value string, now time.Time) (signatureVerifier, string) {
	var stamp string
	var signatures [][]byte
	for field := range strings.SplitSeq(value, ",") {
		name, text, _ := strings.Cut(strings.TrimSpace(field), "=")
		switch name {
		case "t":
			stamp = text
		case "v1":
			if signature, err := hex.DecodeString(text); err == nil && len(signature) == sha256.Size {
				signatures = append(signatures, signature)
			}
		}
	}
	if why := checkTimestamp("Stripe-Signature", stamp, now); why != "" {
		return nil, why
	}
	return func(secret, body []byte) bool {
		want := hmacSHA256(secret, []byte(stamp+"."), body)
		return slices.ContainsFunc(signatures, func(signature []byte) bool { return hmac.Equal(signature, want) })
	}, ""
}

// standardWebhooksVerifier returns a verifier for a Standard Webhooks signature, or the reason why the timestamp is invalid. The
// secrets of that specification are in base64, with the prefix whsec_.
func standardWebhooksVerifier(r *http.Request, value string, now time.Time) (signatureVerifier, string) {
	id, stamp := r.Header.Get("Webhook-Id"), r.Header.Get("Webhook-Timestamp")
	if why := checkTimestamp("Webhook-Timestamp", stamp, now); why != "" {
		return nil, why
	}
	return func(secret, body []byte) bool {
		return auth.VerifyWebhook(secret, id, stamp, body, value)
	}, ""
}

// checkTimestamp returns the reason why stamp, a time in seconds since 1970, is malformed or too far from now. It returns ""
// if stamp is acceptable.
func checkTimestamp(header, stamp string, now time.Time) string {
	seconds, err := strconv.ParseInt(stamp, 10, 64)
	if err != nil {
		return fmt.Sprintf("the header %s has no time in seconds since 1970", header)
	}
	if now.Sub(time.Unix(seconds, 0)).Abs() > maxClockSkew {
		return fmt.Sprintf("the time in the header %s differs from that of this router by more than %v", header, maxClockSkew)
	}
	return ""
}

// webhook builds the call or publication for a webhook. body becomes the only argument, and the request's headers become the
// keyword argument "headers".
func (req *request) webhook(body []byte) (*input, error) {
	if req.crossbarWebhook() {
		return req.textWebhook(body)
	}
	if data, ok := req.opaqueData(body); ok {
		payload, err := wamp.NewPayload(wamp.MessagePack, []any{data}, req.webhookKeywords())
		return &input{uri: req.uri, payload: payload}, err
	}
	value, err := wamp.ParseValue(wamp.JSON, body)
	if err != nil && req.acceptsText() {
		return req.textWebhook(body)
	}
	if err != nil {
		if strings.HasPrefix(req.r.Header.Get("Content-Type"), "application/x-www-form-urlencoded") {
			return nil, errors.New("the payload of the webhook is a form: choose application/json as its content type")
		}
		return nil, fmt.Errorf("the payload of the webhook is not valid JSON: %w", err)
	}
	payload, err := wamp.NewPayload(wamp.JSON, nil, req.webhookKeywords())
	payload.Args = slices.Concat([]byte("["), value.Raw, []byte("]"))
	if _, deep := wamp.ParseValue(wamp.JSON, payload.Args); deep != nil {
		return nil, fmt.Errorf("the payload of the webhook cannot be an argument: %w", deep)
	}
	fields, _ := value.Dict()
	return &input{uri: req.uri, payload: payload, fields: fields}, err
}

// webhookKeywords returns the keyword arguments of a webhook: its headers without credentials.
func (req *request) webhookKeywords() map[string]any {
	headers, withheld := map[string]any{}, secretHeaders
	if req.subscribersVerify() {
		withheld = credentialHeaders
	}
	for name, values := range req.r.Header {
		// Also withhold headers that contain the access token: proxies copy the query into headers such as X-Original-URI.
		if value := strings.Join(values, ", "); !slices.Contains(withheld, name) && !strings.Contains(value, tokenParameter+"=") {
			headers[strings.ToLower(name)] = strings.ToValidUTF8(decodeAttribute(name, value), "?")
		}
	}
	return map[string]any{"headers": headers}
}
