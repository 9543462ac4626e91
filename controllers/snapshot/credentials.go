package snapshot

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/types"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
)

// Secret is what was read of a Secret that realms refer to: the values of the keys that they name.
type Secret struct {
	Values map[string][]byte
	// Trouble says, as a sentence does after a colon, why there are no values and what to do;
	// empty when the Secret was read.
	Trouble string
	// Reason is that of the condition ResolvedRefs when there is trouble.
	Reason string
	// Missing is why the operator has no current keys of an issuer, by key. Values may have earlier ones.
	Missing map[string]string
}

// Secrets by their names.
type Secrets map[types.NamespacedName]Secret

// Reasons of the condition ResolvedRefs.
const (
	ReasonResolved         = "Resolved"
	ReasonSecretNotFound   = "SecretNotFound"
	ReasonSecretUnreadable = "SecretUnreadable"
	ReasonKeyNotFound      = "KeyNotFound"
	ReasonValueUnusable    = "ValueUnusable"
	ReasonIssuerNotRead    = "IssuerNotRead"
	ReasonIssuerKeysStale  = "IssuerKeysStale"
	ReasonHostNotAllowed   = "HostNotAllowed"
	ReasonRefNotPermitted  = "RefNotPermitted"
)

// saltPrefix begins the line of the salt. The hash that routers report, and that stands in a status,
// is over the credentials too: without something in them that nobody knows, a short secret could be
// guessed from it.
const saltPrefix = "# salt "

// NewSalt makes a salt of 128 random bits.
func NewSalt() string {
	salt := make([]byte, 16)
	_, _ = rand.Read(salt) // never fails: crypto/rand ends the program instead
	return hex.EncodeToString(salt)
}

// SaltOf finds the salt in credentials that were published; empty when there is none.
func SaltOf(credentials []byte) string {
	for line := range strings.Lines(string(credentials)) {
		if salt, found := strings.CutPrefix(line, saltPrefix); found {
			return strings.TrimSpace(salt)
		}
	}
	return ""
}

// Resolve completes a compiled snapshot with the Secrets that it refers to: the credentials, the
// hash, and for every realm what is missing. The salt has to be the same as long as the cluster
// lives. Objects whose values do not fit into the credentials are no longer accepted.
func (s *Snapshot) Resolve(salt string, secrets Secrets) {
	s.fitCredentials(salt, secrets)
	s.Hash = hashOf(s.Parts, s.Credentials)
	s.values = digests(secrets)
	for _, o := range s.items {
		entry := s.Entries[o.key]
		entry.DocumentHash = s.document(s.values, o.key)
		entry.Document = entry.DocumentHash
		entry.ResolvedRefs = resolved(o, secrets, s.deniedTargets(o, secrets))
		s.Entries[o.key] = entry
	}
	s.markRefinements()
}

// credential is a Secret as routers read it. It is written as JSON, which is YAML that leaves
// nothing to quoting rules.
type credential struct {
	APIVersion string            `json:"apiVersion"`
	Kind       string            `json:"kind"`
	Metadata   credentialName    `json:"metadata"`
	Data       map[string][]byte `json:"data"`
}

type credentialName struct {
	Name      string `json:"name"`
	Namespace string `json:"namespace"`
}

// credentials writes the values that are referred to, and no others.
func credentials(salt string, references map[types.NamespacedName][]string, secrets Secrets) []byte {
	var out bytes.Buffer
	out.WriteString("# Written by wamp-operator; changes are overwritten.\n" + saltPrefix + salt + "\n")
	for _, name := range sortedNames(references) {
		data := map[string][]byte{}
		for _, key := range references[name] {
			if value, there := secrets[name].Values[key]; there {
				data[key] = value
			}
		}
		if len(data) == 0 {
			continue
		}
		document, err := json.Marshal(credential{"v1", "Secret", credentialName{name.Name, name.Namespace}, data})
		if err != nil {
			// Strings and octets: only a change of the types could make this fail.
			panic(fmt.Sprintf("marshalling a Secret: %T", err))
		}
		out.WriteString(separator)
		out.Write(document)
		out.WriteByte('\n')
	}
	return out.Bytes()
}

// PublishedSecrets returns all values in credentials that were published.
func PublishedSecrets(credentials []byte) Secrets { return parseCredentials(credentials) }

// PublishedIssuerKeys returns the keys of issuers in credentials that were published.
func PublishedIssuerKeys(credentials []byte) Secrets {
	secrets := parseCredentials(credentials)
	maps.DeleteFunc(secrets, func(name types.NamespacedName, _ Secret) bool { return name.Name != v1alpha1.IssuerKeysName })
	return secrets
}

// parseCredentials reads what credentials wrote. What does not look like it is left out.
func parseCredentials(content []byte) Secrets {
	secrets := Secrets{}
	for line := range bytes.Lines(content) {
		var c credential
		if json.Unmarshal(line, &c) == nil && c.Metadata.Name != "" {
			secrets[types.NamespacedName{Namespace: c.Metadata.Namespace, Name: c.Metadata.Name}] = Secret{Values: c.Data}
		}
	}
	return secrets
}

// place is one value of a Secret.
type place struct {
	secret types.NamespacedName
	key    string
}

// digests stand for the values where only the difference between them counts.
func digests(secrets Secrets) map[place][sha256.Size]byte {
	out := map[place][sha256.Size]byte{}
	for name, secret := range secrets {
		for key, value := range secret.Values {
			out[place{name, key}] = sha256.Sum256(value)
		}
	}
	return out
}

// listed is how many problems a condition names.
const listed = 3

// resolved returns the condition ResolvedRefs of an object. denied has its hosts that are not allowed.
func resolved(o *item, secrets Secrets, denied []string) conditions.State {
	var reason string
	if len(denied) > 0 {
		reason = ReasonHostNotAllowed
	}
	if len(o.ungranted) > 0 {
		reason = ReasonRefNotPermitted
	}
	sentences, logins := slices.Concat(o.ungranted, denied), false
	for _, r := range o.references {
		if why, says := r.trouble(secrets[r.secret]); why != "" {
			reason, logins = cmp.Or(reason, why), logins || r.consequence == ""
			sentences = append(sentences, r.affected()+": "+says)
		}
	}
	stale := staleIssuers(o.references, secrets)
	if len(sentences) == 0 && len(stale) > 0 {
		// Log-ins still work, so the realm stays ready.
		return conditions.True(ReasonIssuerKeysStale, strings.Join(stale, " "))
	}
	if len(sentences) == 0 {
		return conditions.True(ReasonResolved, "All Secrets that this object refers to were found.")
	}
	if more := len(sentences) - listed; more > 0 {
		sentences = append(sentences[:listed], fmt.Sprintf("And %d more are missing.", more))
	}
	if logins {
		sentences = append(sentences, "Other principals are not affected.")
	}
	return conditions.False(reason, strings.Join(append(sentences, stale...), " "))
}

// staleIssuers returns a sentence for each issuer whose earlier keys are in use because reading them fails.
func staleIssuers(refs []reference, secrets Secrets) (sentences []string) {
	for _, r := range refs {
		if keys := secrets[r.secret]; keys.Values[r.key] != nil && keys.Missing[r.key] != "" {
			sentences = append(sentences, fmt.Sprintf("Tokens of %s are verified with earlier keys: %s.", cmp.Or(r.issuer, "the API server"), keys.Missing[r.key]))
		}
	}
	return slices.Compact(sentences)
}

// affected returns what fails without the value.
func (r reference) affected() string {
	switch {
	case r.consequence != "":
		return r.consequence
	case r.issuer != "":
		return "Tokens of " + r.issuer + " are not accepted"
	}
	return fmt.Sprintf("Principal %s cannot authenticate with %s", r.authid, r.method)
}

// trouble says what is wrong with the value, and nothing of what it is.
func (r reference) trouble(secret Secret) (reason, says string) {
	value, there := secret.Values[r.key]
	value = bytes.TrimSpace(value)
	switch {
	case r.fetched() && there:
		return "", ""
	case r.fetched():
		return ReasonIssuerNotRead, secret.Missing[r.key] + "."
	case secret.Trouble != "":
		return secret.Reason, secret.Trouble
	case secret.Values == nil:
		return ReasonSecretNotFound, fmt.Sprintf("Secret %s not found: create it with the key %s.", r.secret, r.key)
	case !there:
		return ReasonKeyNotFound, fmt.Sprintf("Secret %s has no key %s: add it.", r.secret, r.key)
	case len(value) == 0:
		return ReasonValueUnusable, fmt.Sprintf("the key %s of Secret %s is empty: set its value.", r.key, r.secret)
	case r.header && !v1alpha1.ValidHeaderValue(string(value)):
		return ReasonValueUnusable, fmt.Sprintf("the key %s of Secret %s has a line break or control character: set it to one line.", r.key, r.secret)
	case r.url && !v1alpha1.ValidTargetURL(string(value)):
		return ReasonValueUnusable, fmt.Sprintf("the key %s of Secret %s is not an http or https URL without user, password and '#'.", r.key, r.secret)
	case r.octets && !isKey(value):
		return ReasonValueUnusable, fmt.Sprintf("the key %s of Secret %s is not 32 bytes in base64 or hex: set it to the key of RFC 5802.", r.key, r.secret)
	}
	return "", ""
}

// isKey reports whether a text is 32 octets in base64 or hex.
func isKey(text []byte) bool {
	const size = 32
	if len(text) == 2*size {
		_, err := hex.DecodeString(string(text))
		return err == nil
	}
	octets, err := base64.StdEncoding.DecodeString(string(text))
	return err == nil && len(octets) == size
}
