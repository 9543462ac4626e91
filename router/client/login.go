package client

import (
	"cmp"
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
	"unicode/utf8"

	"github.com/wamp-operator/wamp-operator/internal/dialing"
	"github.com/wamp-operator/wamp-operator/internal/password"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Login is an authentication method with its credentials: see [Ticket], [CRA], [SCRAM], [Cryptosign] and [Certificate].
type Login struct {
	method, authID string
	// begin starts a log-in attempt. It is nil for methods without a CHALLENGE.
	begin func() loginAttempt
	// freshTicket returns the ticket with which to renew an open session's token. It is nil unless the ticket can change.
	freshTicket func() (string, error)
}

// These are the authmethod names of the two SCRAM variants: the WAMP specification's and Autobahn|Python's. A principal's
// stored keys work with only one of them.
const (
	scramMethod    = "wamp-scram"
	oldSCRAMMethod = "scram"
)

// methods returns the authmethods that HELLO offers.
func (l *Login) methods() []string {
	if l.method == scramMethod {
		return []string{scramMethod, oldSCRAMMethod}
	}
	return []string{l.method}
}

// loginAttempt holds the steps of one log-in: the authextra for HELLO, the answer to CHALLENGE, and the check of WELCOME.
type loginAttempt struct {
	extra  map[string]any // HELLO.Details.authextra
	answer func(challenge map[string]any) (signature string, extra map[string]any, err error)
	check  func(welcome *wamp.Message) error
	// secret is the password, for explainAbort. It is empty with the ticket method, whose signature is the secret itself.
	secret string
}

// explainAbort returns the error for an ABORT during the log-in. signature is the one sent in AUTHENTICATE, or "" if none
// was sent. If a denied secret has bytes that an editor does not show, the error says so. The client cannot remove them,
// because the router's copy of the secret may have them too.
func (a *loginAttempt) explainAbort(abort *wamp.Message, signature string) error {
	err := newError(abort)
	switch secret := cmp.Or(a.secret, signature); {
	case !errors.Is(err, ErrAuthenticationDenied):
	case !utf8.ValidString(secret) || strings.Contains(secret, "\x00"):
		return fmt.Errorf("%w; the secret is not UTF-8 text", err)
	case secret != dialing.TrimBOM(secret):
		return fmt.Errorf("%w; the secret begins with a byte order mark", err)
	case secret != strings.TrimSpace(secret):
		return fmt.Errorf("%w; the secret begins or ends with white space", err)
	}
	return err
}

// Ticket logs in with a secret that is sent as it is: use it over TLS.
func Ticket(authID, ticket string) *Login {
	login := TicketFunc(authID, func() (string, error) { return ticket, nil })
	login.freshTicket = nil
	return login
}

// TicketFunc is like [Ticket] for secrets that change, such as the token of a Kubernetes ServiceAccount: each log-in calls
// ticket. If the token expires, the client also polls ticket once half of the token's lifetime has passed, and presents a
// new token without reconnecting. Each loop over [Service.Events] logs in separately, so in a service with such loops,
// ticket must be safe for concurrent use.
func TicketFunc(authID string, ticket func() (string, error)) *Login {
	return &Login{method: "ticket", authID: authID, freshTicket: ticket, begin: func() loginAttempt {
		return loginAttempt{answer: func(map[string]any) (string, map[string]any, error) {
			text, err := ticket()
			return text, nil, err
		}}
	}}
}

// TicketFuncs is like [TicketFunc] for a token source with a cache, which may return a new token too late to keep the
// session open. Log-ins call ticket. Renewals call fresh, which must bypass the cache. If fresh is nil, they call ticket
// too.
func TicketFuncs(authID string, ticket, fresh func() (string, error)) *Login {
	login := TicketFunc(authID, ticket)
	if fresh != nil {
		login.freshTicket = fresh
	}
	return login
}

// LoginFunc returns a Login for a [CRA], [SCRAM] or [Cryptosign] secret that changes. It calls read immediately to determine
// the method and the authid, and again for each log-in. For tickets, use [TicketFunc].
func LoginFunc(read func() (*Login, error)) (*Login, error) {
	first, err := read()
	if err != nil {
		return nil, err
	}
	if first == nil || first.begin == nil { // this method has no secret to read again
		return first, nil
	}
	return &Login{method: first.method, authID: first.authID, freshTicket: first.freshTicket, begin: func() loginAttempt {
		current, err := read()
		if err == nil && (current == nil || current.method != first.method) {
			err = fmt.Errorf("the function of LoginFunc no longer returns the method %s", first.method)
		}
		if err == nil {
			return current.begin()
		}
		// begin cannot return an error, so send a valid HELLO and fail with err at the CHALLENGE.
		failing := first.begin()
		failing.answer = func(map[string]any) (string, map[string]any, error) { return "", nil, err }
		return failing
	}}, nil
}

// CRA logs in with a shared secret by WAMP-CRA. If the router stores a salted key, pass the original password as secret.
func CRA(authID, secret string) *Login {
	return &Login{method: "wampcra", authID: authID, begin: func() loginAttempt {
		return loginAttempt{secret: secret, answer: func(extra map[string]any) (string, map[string]any, error) {
			key := secret
			if salt, ok := extra["salt"].(string); ok && salt != "" {
				iterations, length := intOrDefault(extra["iterations"], 1000), intOrDefault(extra["keylen"], 32)
				if err := checkKDFCost(iterations, length, 0); err != nil {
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

// SCRAM logs in by WAMP-SCRAM, in which the router neither receives nor stores the password. The client also verifies that
// the router holds the keys derived from the password. SCRAM works too for a principal whose keys were derived for
// Autobahn|Python.
func SCRAM(authID, secret string) *Login {
	return &Login{method: scramMethod, authID: authID, begin: func() loginAttempt {
		nonce := rand.Text()
		nonce = base64.StdEncoding.EncodeToString([]byte(nonce))
		p := loginAttempt{secret: secret, extra: map[string]any{"nonce": nonce, "channel_binding": nil}}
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

// scram returns the client proof, and the server signature that the router must send in WELCOME (RFC 5802, section 3).
func scram(authID, secret, nonce string, extra map[string]any) (answer, verifier string, err error) {
	combinedNonce, _ := extra["nonce"].(string)
	if !strings.HasPrefix(combinedNonce, nonce) || len(combinedNonce) == len(nonce) {
		return "", "", errors.New("the challenge is not for this log-in")
	}
	salt, _ := extra["salt"].(string)
	raw, err := base64.StdEncoding.DecodeString(salt)
	if err != nil {
		return "", "", fmt.Errorf("the salt: %w", err)
	}
	kdf, _ := extra["kdf"].(string)
	iterations, memory := intOrDefault(extra["iterations"], 0), intOrDefault(extra["memory"], 0)
	if err := checkKDFCost(iterations, 1, memory); err != nil {
		return "", "", err
	}
	salted, err := password.Salted(secret, kdf, raw, uint32(iterations), uint32(memory))
	if err != nil {
		return "", "", err
	}
	name := strings.NewReplacer("=", "=3D", ",", "=2C").Replace(authID)
	binding := base64.StdEncoding.EncodeToString([]byte("n,,"))
	if kdf == password.Argon2Old { // Autobahn's variant does not escape names and has no channel binding
		name = authID
		binding = ""
	}
	message := "n=" + name + ",r=" + nonce + ",r=" + combinedNonce + ",s=" + salt + ",i=" + strconv.Itoa(iterations) + ",c=" + binding + ",r=" + combinedNonce
	key := mac(salted, "Client Key")
	stored := sha256.Sum256(key)
	subtle.XORBytes(key, key, mac(stored[:], message))
	return base64.StdEncoding.EncodeToString(key), base64.StdEncoding.EncodeToString(mac(mac(salted, "Server Key"), message)), nil
}

// Cryptosign logs in with an Ed25519 key. If authID is empty, the router identifies the client by its public key.
func Cryptosign(authID string, key ed25519.PrivateKey) *Login {
	return &Login{method: "cryptosign", authID: authID, begin: func() loginAttempt {
		return loginAttempt{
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

// Certificate logs in with the client certificate in Config.TLS. If authID is empty, the router identifies the client by the
// certificate.
func Certificate(authID string) *Login { return &Login{method: "tls", authID: authID} }

func mac(key []byte, message string) []byte {
	h := hmac.New(sha256.New, key)
	h.Write([]byte(message))
	return h.Sum(nil)
}

func intOrDefault(v any, absent int) int {
	switch v := v.(type) {
	case int64:
		return int(v)
	case float64:
		return int(v)
	}
	return absent
}

// checkKDFCost returns an error if the key derivation parameters of a CHALLENGE are invalid, or would cost the client
// excessive time or memory. memory is in KiB.
func checkKDFCost(iterations, length, memory int) error {
	if iterations < 1 || iterations > 10_000_000 || length < 1 || length > 1024 || memory < 0 || memory > 1<<20 {
		return fmt.Errorf("deriving the key with %d iterations, %d bytes and %d KiB of memory is refused", iterations, length, memory)
	}
	return nil
}
