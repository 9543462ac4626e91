package convert

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// names maps texts to unique names that contain only allowed characters.
type names struct {
	longest int
	allowed func(r rune) bool
	lower   bool
	given   map[string]string // by text
	taken   map[string]bool
}

func letterOrDigit(r rune) bool {
	return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9'
}

// objectNames returns names for Kubernetes resources.
func objectNames() *names {
	return &names{longest: 253, lower: true, allowed: func(r rune) bool { return letterOrDigit(r) || r == '-' || r == '.' }}
}

// roleNames returns names for the roles of a realm.
func roleNames() *names {
	return &names{longest: 63, allowed: func(r rune) bool { return letterOrDigit(r) || strings.ContainsRune("-_.", r) }}
}

// secretKeys returns names for the keys of a Secret.
func secretKeys() *names {
	return &names{longest: 253, allowed: func(r rune) bool { return letterOrDigit(r) || strings.ContainsRune("-_.", r) }}
}

// of returns the name for a text. The name is always the same for one text. It ends in a hash of the
// text if another text has the same name without it.
func (n *names) of(text string) string { return n.like(text, text) }

// like is of, with a name that is made of wanted.
func (n *names) like(wanted, text string) string {
	if name, ok := n.given[text]; ok {
		return name
	}
	if n.given == nil {
		n.given, n.taken = map[string]string{}, map[string]bool{}
	}
	name := n.make(wanted)
	if n.taken[name] || name == "" {
		sum := sha256.Sum256([]byte(text))
		name = strings.TrimLeft(name[:min(len(name), n.longest-9)]+"-"+hex.EncodeToString(sum[:4]), "-")
	}
	n.given[text], n.taken[name] = name, true
	return name
}

func (n *names) make(text string) string {
	if n.lower {
		text = strings.ToLower(text)
	}
	name := strings.Map(func(r rune) rune {
		switch {
		case n.allowed(r):
			return r
		case unicode.Is(unicode.Mn, r): // the accent of the letter before
			return -1
		}
		return '-'
	}, norm.NFKD.String(text))
	for _, twice := range []string{"..", ".-", "-."} { // no label of a DNS name begins or ends with another character
		for n.lower && strings.Contains(name, twice) {
			name = strings.ReplaceAll(name, twice, ".")
		}
	}
	name = strings.Trim(name, "-_.")
	return strings.Trim(name[:min(len(name), n.longest)], "-_.")
}

// clusterName returns a name for the cluster of a realm, made of the last component of its URI.
func clusterName(realm string) string {
	n := &names{longest: 40, lower: true, allowed: func(r rune) bool { return letterOrDigit(r) || r == '-' }}
	name := strings.TrimLeft(n.make(realm[strings.LastIndexByte(realm, '.')+1:]), "-0123456789")
	if name == "" || name == "realm1" { // the realm of most examples
		return "wamp"
	}
	return name
}

// realmURI returns a URI that a realm can have here.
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

// vault collects the values of the Secret.
type vault struct {
	name   string
	keys   *names
	values map[string]string
}

// keep adds a value and returns a reference to it. Equal values of one principal share a key.
func (v *vault) keep(of, what, value string) v1alpha1.SecretKeyReference {
	key := v.keys.of(of)
	if present, ok := v.values[key]; ok && present != value {
		key = v.keys.of(of + "-" + what)
		for present, ok = v.values[key]; ok && present != value; present, ok = v.values[key] {
			what += "-next"
			key = v.keys.of(of + "-" + what)
		}
	}
	v.values[key] = value
	return v1alpha1.SecretKeyReference{Name: v.name, Key: key}
}

// missing returns a reference to the value of an environment variable that is not set. Other variables get
// other keys, also for principals of the same name.
func (v *vault) missing(of, what, variable string) v1alpha1.SecretKeyReference {
	return v1alpha1.SecretKeyReference{Name: v.name, Key: v.keys.like(of+"-"+what, of+"\n"+what+"\n"+variable)}
}
