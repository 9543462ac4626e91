package convert

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// nameAllocator converts arbitrary strings to unique names with a limited length and character set.
type nameAllocator struct {
	maxLength int
	allowed   func(r rune) bool
	lower     bool
	assigned  map[string]string // maps each input string to its name
	taken     map[string]bool
}

func letterOrDigit(r rune) bool {
	return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9'
}

// objectNames returns an allocator of valid Kubernetes resource names.
func objectNames() *nameAllocator {
	return &nameAllocator{maxLength: 253, lower: true, allowed: func(r rune) bool { return letterOrDigit(r) || r == '-' || r == '.' }}
}

// roleNames returns an allocator of valid role names for one realm.
func roleNames() *nameAllocator {
	return &nameAllocator{maxLength: 63, allowed: func(r rune) bool { return letterOrDigit(r) || strings.ContainsRune("-_.", r) }}
}

// secretKeys returns an allocator of valid keys for one Secret.
func secretKeys() *nameAllocator {
	return &nameAllocator{maxLength: 253, allowed: func(r rune) bool { return letterOrDigit(r) || strings.ContainsRune("-_.", r) }}
}

// nameFor returns a valid name for text, and always the same name for the same text. If the name would collide with that of
// another text, a hash of text is appended.
func (n *nameAllocator) nameFor(text string) string { return n.nameBasedOn(text, text) }

// nameBasedOn returns a valid, unique name that is derived from its first argument. The second argument is the lookup key:
// the same key always yields the same name.
func (n *nameAllocator) nameBasedOn(wanted, text string) string {
	if name, ok := n.assigned[text]; ok {
		return name
	}
	if n.assigned == nil {
		n.assigned, n.taken = map[string]string{}, map[string]bool{}
	}
	name := n.sanitize(wanted)
	if n.taken[name] || name == "" {
		sum := sha256.Sum256([]byte(text))
		name = strings.TrimLeft(name[:min(len(name), n.maxLength-9)]+"-"+hex.EncodeToString(sum[:4]), "-")
	}
	n.assigned[text], n.taken[name] = name, true
	return name
}

func (n *nameAllocator) sanitize(text string) string {
	if n.lower {
		text = strings.ToLower(text)
	}
	name := strings.Map(func(r rune) rune {
		switch {
		case n.allowed(r):
			return r
		case unicode.Is(unicode.Mn, r): // drop a combining accent
			return -1
		}
		return '-'
	}, norm.NFKD.String(text))
	// Each label of a DNS name must begin and end with a letter or digit.
	for _, twice := range []string{"..", ".-", "-."} {
		for n.lower && strings.Contains(name, twice) {
			name = strings.ReplaceAll(name, twice, ".")
		}
	}
	name = strings.Trim(name, "-_.")
	return strings.Trim(name[:min(len(name), n.maxLength)], "-_.")
}

// clusterName derives a WampCluster name from the last component of a realm's URI.
func clusterName(realm string) string {
	n := &nameAllocator{maxLength: 40, lower: true, allowed: func(r rune) bool { return letterOrDigit(r) || r == '-' }}
	name := strings.TrimLeft(n.sanitize(realm[strings.LastIndexByte(realm, '.')+1:]), "-0123456789")
	if name == "" || name == "realm1" { // "realm1" is the generic name in most examples
		return "wamp"
	}
	return name
}

// realmURI converts name to a URI that is valid as a WampRealm's spec.realm.
func realmURI(name string) string {
	parts := strings.FieldsFunc(strings.Map(func(r rune) rune {
		if strings.ContainsRune("\t\n\f\r #", r) {
			return '-'
		}
		return r
	}, name), func(r rune) bool { return r == '.' })
	if len(parts) == 0 || parts[0] == "wamp" {
		parts = append([]string{"realm"}, parts...)
	}
	return strings.Join(parts, ".")
}

// validURI reports whether uri is valid for a procedure or a realm.
func validURI(uri string) bool {
	return uri != "" && len(uri) <= v1alpha1.MaxURILength && !strings.ContainsAny(uri, "\t\n\f\r #") &&
		!strings.HasPrefix(uri, ".") && !strings.HasSuffix(uri, ".") && !strings.Contains(uri, "..")
}

// validAuthID reports whether name is valid for a principal.
func validAuthID(name string) bool {
	return name != "" && len(name) <= 255 && !strings.ContainsAny(name, "\t\n\f\r ")
}

// secretData collects the keys and values of the generated Secret.
type secretData struct {
	name   string
	keys   *nameAllocator
	values map[string]string
}

// add stores a principal's credential in the Secret, and returns a reference to its key. Equal values of the same principal
// share a key.
func (d *secretData) add(principal, purpose, value string) v1alpha1.SecretKeyReference {
	key := d.keys.nameFor(principal)
	if present, ok := d.values[key]; ok && present != value {
		key = d.keys.nameFor(principal + "-" + purpose)
		for present, ok = d.values[key]; ok && present != value; present, ok = d.values[key] {
			purpose += "-next"
			key = d.keys.nameFor(principal + "-" + purpose)
		}
	}
	d.values[key] = value
	return v1alpha1.SecretKeyReference{Name: d.name, Key: key}
}

// reserveKey returns a reference to a Secret key that the user must fill in, because its environment variable is unset.
// Different variables get different keys, even for principals with the same name.
func (d *secretData) reserveKey(principal, purpose, variable string) v1alpha1.SecretKeyReference {
	return v1alpha1.SecretKeyReference{Name: d.name, Key: d.keys.nameBasedOn(principal+"-"+purpose, principal+"\n"+purpose+"\n"+variable)}
}
