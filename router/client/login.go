package client

import (
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/internal/base/password"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Login proves who a client is: see [Ticket], [CRA], [SCRAM], [Cryptosign] and [Certificate].
type Login struct {
	method, authID string
	begin          func() proof // nil: HELLO is enough
	// freshTicket is nil unless the ticket can change.
	freshTicket func() (string, error)
}

// A principal's keys are for one of two variants of SCRAM: that of the specification, or that of Autobahn|Python.
const (
	scramMethod    = "wamp-scram"
	oldSCRAMMethod = "scram"
)

// methods returns the methods that HELLO offers.
func (l *Login) methods() []string {
	if l.method == scramMethod {
		return []string{scramMethod, oldSCRAMMethod}
	}
	return []string{l.method}
}

// proof is one attempt to log in.
type proof struct {
	extra  map[string]any // HELLO.Details.authextra
	answer func(challenge map[string]any) (signature string, extra map[string]any, err error)
	check  func(welcome *wamp.Message) error
	// padded reports that the secret begins or ends with white space.
	padded bool
}

// explainAbort returns the error for an ABORT, which follows the signature unless that is empty. It mentions white space
// around a denied secret. The client cannot trim the secret, because a password may really end in a space.
func (p *proof) explainAbort(abort *wamp.Message, signature string) error {
	err := newError(abort)
	padded := p.padded || isPadded(signature) // a ticket is its own signature
	if padded && errors.Is(err, ErrAuthenticationDenied) {
		return fmt.Errorf("%w; the secret begins or ends with white space", err)
	}
	return err
}

func isPadded(secret string) bool { return secret != strings.TrimSpace(secret) }

// Ticket logs in with a secret that is sent as it is: use it over TLS.
func Ticket(authID, ticket string) *Login {
	login := TicketFunc(authID, func() (string, error) { return ticket, nil })
	login.freshTicket = nil
	return login
}

// TicketFunc is [Ticket] for secrets that change, such as the token of a Kubernetes ServiceAccount: each log-in asks for it.
// If the ticket is a token that expires, the client also asks from the middle of its life on, and presents a new one inside
// the session. One Client or Service never calls ticket concurrently.
func TicketFunc(authID string, ticket func() (string, error)) *Login {
	return &Login{method: "ticket", authID: authID, freshTicket: ticket, begin: func() proof {
		return proof{answer: func(map[string]any) (string, map[string]any, error) {
			text, err := ticket()
			return text, nil, err
		}}
	}}
}

// TicketFuncs is [TicketFunc] for a source with a cache, which may replace a token too late for the session to go on.
// Log-ins call ticket. Renewals call fresh, which must bypass the cache. If fresh is nil, they call ticket too.
func TicketFuncs(authID string, ticket, fresh func() (string, error)) *Login {
	login := TicketFunc(authID, ticket)
	if fresh != nil {
		login.freshTicket = fresh
	}
	return login
}

// LoginFunc is for secrets of [CRA], [SCRAM] and [Cryptosign] that change. It calls read at once, which decides the method
// and the authid, and again for each log-in. For tickets, use [TicketFunc].
func LoginFunc(read func() (*Login, error)) (*Login, error) {
	first, err := read()
	if err != nil {
		return nil, err
	}
	if first == nil || first.begin == nil { // it has no secret
		return first, nil
	}
	return &Login{method: first.method, authID: first.authID, freshTicket: first.freshTicket, begin: func() proof {
		current, err := read()
		if err == nil && (current == nil || current.method != first.method) {
			err = fmt.Errorf("the function of LoginFunc no longer returns the method %s", first.method)
		}
		if err == nil {
			return current.begin()
		}
		failing := first.begin() // its HELLO gets a challenge, at which the attempt fails with the cause
		failing.answer = func(map[string]any) (string, map[string]any, error) { return "", nil, err }
		return failing
	}}, nil
}

// CRA logs in with a shared secret by WAMP-CRA. Where the router keeps a salted one, the secret is the password.
func CRA(authID, secret string) *Login {
	return &Login{method: "wampcra", authID: authID, begin: func() proof {
		return proof{padded: isPadded(secret), answer: func(extra map[string]any) (string, map[string]any, error) {
			key := secret
			if salt, ok := extra["salt"].(string); ok && salt != "" {
				iterations, length := number(extra["iterations"], 1000), number(extra["keylen"], 32)
				if err := sane(iterations, length, 0); err != nil {
					return "", nil, err
				}
				var err error
				if key, err = password.CRA(secret, salt, iterations, length); err != nil {
					return "", nil, err
				}
			}
			text, _ := extra["challenge"].(string)
			return base64.StdEncoding.EncodeToString(mac([]byte(key), text)), nil, nil
		}}
	}}
}

// SCRAM logs in with a password that the router neither gets nor has, and checks that the router knows it. It also
// works for a principal whose keys were derived for Autobahn|Python.
func SCRAM(authID, secret string) *Login {
	return &Login{method: scramMethod, authID: authID, begin: func() proof {
		nonce := rand.Text()
		nonce = base64.StdEncoding.EncodeToString([]byte(nonce))
		p := proof{padded: isPadded(secret), extra: map[string]any{"nonce": nonce, "channel_binding": nil}}
		verifier := ""
		p.answer = func(extra map[string]any) (answer string, _ map[string]any, err error) {
			answer, verifier, err = scram(authID, secret, nonce, extra)
			return answer, map[string]any{"nonce": extra["nonce"], "channel_binding": nil, "cbind_data": nil}, err
		}
		p.check = func(welcome *wamp.Message) error {
			extra, _ := welcome.Dict.Get("authextra")
			details, _ := extra.Dict()
			got, ok := details.Str("verifier")
			if !ok {
				got, _ = details.Str("scram_server_signature")
			}
			if verifier == "" || subtle.ConstantTimeCompare([]byte(got), []byte(verifier)) != 1 {
				return errors.New("the router did not prove that it knows the password")
			}
			return nil
		}
		return p
	}}
}

// scram returns the proof of the client, and that which the router has to give (RFC 5802, section 3).
func scram(authID, secret, nonce string, extra map[string]any) (answer, verifier string, err error) {
	both, _ := extra["nonce"].(string)
	if !strings.HasPrefix(both, nonce) || len(both) == len(nonce) {
		return "", "", errors.New("the challenge is not for this log-in")
	}
	salt, _ := extra["salt"].(string)
	raw, err := base64.StdEncoding.DecodeString(salt)
	if err != nil {
		return "", "", fmt.Errorf("the salt: %w", err)
	}
	kdf, _ := extra["kdf"].(string)
	iterations, memory := number(extra["iterations"], 0), number(extra["memory"], 0)
	if err := sane(iterations, 1, memory); err != nil {
		return "", "", err
	}
	salted, err := password.Salted(secret, kdf, raw, uint32(iterations), uint32(memory))
	if err != nil {
		return "", "", err
	}
	name := strings.NewReplacer("=", "=3D", ",", "=2C").Replace(authID)
	binding := base64.StdEncoding.EncodeToString([]byte("n,,"))
	if kdf == password.Argon2Old { // that variant does not escape names and has no channel binding
		name = authID
		binding = ""
	}
	message := "n=" + name + ",r=" + nonce + ",r=" + both + ",s=" + salt + ",i=" + strconv.Itoa(iterations) + ",c=" + binding + ",r=" + both
	key := mac(salted, "Client Key")
	stored := sha256.Sum256(key)
	subtle.XORBytes(key, key, mac(stored[:], message))
	return base64.StdEncoding.EncodeToString(key), base64.StdEncoding.EncodeToString(mac(mac(salted, "Server Key"), message)), nil
}

// Cryptosign logs in with a key. With an empty authID the router knows the client by its key.
func Cryptosign(authID string, key ed25519.PrivateKey) *Login {
	return &Login{method: "cryptosign", authID: authID, begin: func() proof {
		return proof{
			extra: map[string]any{"pubkey": hex.EncodeToString(key.Public().(ed25519.PublicKey)), "channel_binding": nil},
			answer: func(extra map[string]any) (string, map[string]any, error) {
				text, _ := extra["challenge"].(string)
				challenge, err := hex.DecodeString(text)
				if err != nil || len(challenge) != 32 {
					return "", nil, errors.New("the challenge is not 32 bytes in hex")
				}
				return hex.EncodeToString(append(ed25519.Sign(key, challenge), challenge...)), nil, nil
			},
		}
	}}
}

// Certificate logs in with the client certificate in Config.TLS. With an empty authID the router knows the client by
// the certificate.
func Certificate(authID string) *Login { return &Login{method: "tls", authID: authID} }

func mac(key []byte, message string) []byte {
	h := hmac.New(sha256.New, key)
	h.Write([]byte(message))
	return h.Sum(nil)
}

func number(v any, absent int) int {
	switch v := v.(type) {
	case int64:
		return int(v)
	case float64:
		return int(v)
	}
	return absent
}

// sane refuses what no router needs and what would keep this machine busy for long.
func sane(iterations, length, memory int) error {
	if iterations < 1 || iterations > 10_000_000 || length < 1 || length > 1024 || memory < 0 || memory > 1<<20 {
		return fmt.Errorf("deriving the key with %d iterations, %d bytes and %d KiB of memory is refused", iterations, length, memory)
	}
	return nil
}
