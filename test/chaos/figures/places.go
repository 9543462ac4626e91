package figures

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/test/chaos/autobahn"
	"github.com/wamp-operator/wamp-operator/test/chaos/lab"
)

// keptPlaces has three callees serve first, last, single and keys with returnWithin while disturb runs.
func (b *Bench) keptPlaces(ctx context.Context, what string, cfg lab.Config, token *autobahn.Token, disturb func(*service) error) ([]Row, error) {
	failover := fields{"returnWithin": "10s"}
	s, err := b.service(ctx, cfg, specs{
		"first":  {"invoke": "first", "failover": failover},
		"last":   {"invoke": "last", "failover": failover},
		"single": {"invoke": "single", "failover": failover},
		"keys":   {"invoke": "random", "failover": failover, "selection": fields{"by": "Key", "key": fields{"argument": 0}}},
	})
	if err != nil {
		return nil, err
	}
	defer s.close()
	if err := s.startThree(autobahn.Config{Token: token}); err != nil {
		return nil, err
	}
	if err := s.streamAll(25*time.Millisecond, 30*time.Millisecond); err != nil {
		return nil, err
	}
	if err := s.pause(2 * time.Second); err != nil { // every key has been called
		return nil, err
	}
	if err := disturb(s); err != nil {
		return nil, err
	}
	o := stop(s.streams...)
	atStandby, moved := 0, int64(0)
	for _, t := range s.streams {
		if active, ok := map[string]int{"first": 1, "single": 1, "last": 3}[t.uri]; ok {
			b.say("%s: %d calls at a standby", t.uri, t.others(active))
			atStandby += t.others(active)
		} else {
			moved = stop(t).moved
		}
	}
	return []Row{{what + " with `returnWithin`, for `first`, `last`, `single` and keys: calls at a standby, with a moved key, failed", "0, 0, 0",
		fmt.Sprintf("%d, %d; %s", atStandby, moved, o), atStandby == 0 && moved == 0 && o.failed == 0}}, nil
}

// rollouts replaces all routers again and again.
func rollouts(ctx context.Context, b *Bench) ([]Row, error) {
	n := b.rounds(20)
	return b.keptPlaces(ctx, fmt.Sprintf("%d rollouts", n), lab.Config{DrainTimeout: 20 * time.Second}, nil, func(s *service) error {
		for _, r := range slices.Backward(slices.Repeat(s.Replicas, n)) {
			before := member(r)
			if err := r.Terminate(); err != nil {
				return err
			}
			if err := s.again(r, before); err != nil {
				return err
			}
			if err := s.agree(); err != nil {
				return err
			}
		}
		return nil
	})
}

// expiries gives the callees tokens that are valid for a few seconds.
func expiries(ctx context.Context, b *Bench) ([]Row, error) {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		return nil, err
	}
	token := &autobahn.Token{
		Key:    string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)})),
		Issuer: "https://issuer.invalid", Audience: "figures", Seconds: 6,
	}
	withTokens := openRealm()
	withTokens.Spec.Tokens = []v1alpha1.TokenIssuer{{
		Issuer: token.Issuer, Audience: token.Audience, Role: "all", KeysRef: &v1alpha1.SecretKeyReference{Name: "keys", Key: "jwks"},
	}}
	keys := fields{"apiVersion": "v1", "kind": "Secret", "metadata": fields{"name": "keys"}, "stringData": fields{
		"jwks": fmt.Sprintf(`{"keys":[{"kty":"RSA","alg":"RS256","kid":"key","e":"AQAB","n":%q}]}`, base64.RawURLEncoding.EncodeToString(key.N.Bytes())),
	}}
	n := b.rounds(20)
	return b.keptPlaces(ctx, fmt.Sprintf("%d token expiries of each callee", n), lab.Config{Documents: []any{withTokens, keys}}, token, func(s *service) error {
		for _, c := range s.callees {
			if err := c.AwaitSessions(ctx, 1+n); err != nil {
				return err
			}
		}
		return nil
	})
}
