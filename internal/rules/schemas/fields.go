package schemas

import (
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"
)

// This file holds what a CRD cannot say about a field. Its tables name a field by the end of its path, without indexes.

var listIndex = regexp.MustCompile(`\[\d+\]`)

// isField reports whether path leads to the field that a table calls name, or to an item of it.
func isField(path, name string) bool {
	return strings.HasSuffix("."+listIndex.ReplaceAllString(path, ""), "."+name)
}

func lookUp[T any](table map[string]T, path string) (entry T) {
	for name, entry := range table {
		if isField(path, name) {
			return entry
		}
	}
	return entry
}

// advice describes in words what a field must be, for the markers that have no message: Pattern, MinLength, MinItems and required.
// Each field with a Pattern needs an entry.
var advice = map[string]string{
	"anonymous.role":          "must be a name that roles lists",
	"failover.prefer":         "must be the name of an instance",
	"http.signatures":         "must contain at least one signature",
	"outlierDetection.errors": "must be a URI of dot-separated components, without white space and '#', for example com.example.error.broken",
	"permissions.allow":       "must list the allowed actions (call, register, publish, subscribe, disclose), or be [] to allow none",
	"principals.role":         "must be a name that roles lists",
	"realmLimits.memory":      "must be between 1Mi and 1Ti, in whole Mi or M or in Gi or G, for example 512Mi",
	"realmLimits.realm":       "must be the name of a realm, or *",
	"serviceAccount.name":     "must be the name of a ServiceAccount",
	"signatures.uri":          "must be a URI of dot-separated components, without white space and '#', for example com.example.paid",
	"spec.procedures":         "must have at least one entry, for example {uri: com.example., match: prefix}",
	"tokens.audience":         "must be the audience that the tokens have in aud",
	"traffic.instances":       "must be the name of an instance, or a pattern such as billing-canary-*",
}

func adviceFor(path string) string { return lookUp(advice, path) }

// choices lists the values to suggest for the fields whose enum has further ones that a user should not write there.
var choices = map[string]string{
	"signatures.action":    "call, publish",
	"spec.partitionPolicy": "Majority, AllSides",
}

// tolerated lists the texts that the API server refuses but stored files can have, so that routers serve them with a warning.
var tolerated = map[string]func(text string) bool{
	"clusterRef.name":       isNotEmpty,
	"clusterRef.namespace":  isNotEmpty,
	"egress.allow.host":     isIPv4Mapped,
	"realmLimits.memory":    isRealmMemory,
	"selection.key.keyword": isNotEmpty,
}

func isTolerated(path, text string) bool {
	tolerates := lookUp(tolerated, path)
	return tolerates != nil && tolerates(text)
}

func isNotEmpty(text string) bool { return text != "" }

func isIPv4Mapped(host string) bool {
	if network, err := netip.ParsePrefix(host); err == nil {
		return network.Addr().Is4In6()
	}
	address, err := netip.ParseAddr(host)
	return err == nil && address.Is4In6() && address.Zone() == ""
}

// isRealmMemory accepts a quantity within the bounds of the CRD's pattern, in any notation. Decoding changes the notation too.
func isRealmMemory(text string) bool {
	quantity, err := resource.ParseQuantity(text)
	return err == nil && quantity.CmpInt64(1<<20) >= 0 && quantity.CmpInt64(1<<40) <= 0
}

// secretFields can hold a password or a token. Most of them do so only by mistake, as in "ticket: swordfish".
var secretFields = []string{
	"env", "env.value", "headers", "headers.value", "url", "attributes", "attributes.values",
	"principals", "ticket", "wampcra", "scram", "cryptosign", "http", "signatures",
	"secretRef", "urlSecretRef", "signingSecretRef", "storedKeyRef", "serverKeyRef", "keysRef",
}

// IsSecret reports whether a message must not show the value of a resource's field, such as spec.http.headers[0].value.
func IsSecret(path string) bool {
	isListed := slices.ContainsFunc(secretFields, func(name string) bool { return isField(path, name) })
	return strings.HasPrefix(path, "spec.") && (isListed || strings.Contains(path, ".attributes.values."))
}

// These match the parts of a text that can be secret. A URL may be malformed.
var (
	userInURL  = regexp.MustCompile(`(?s)://.*@`)
	queryInURL = regexp.MustCompile(`(?s)(://[^?]*\?).+`)
	// valueInHeader matches a value that was written behind a header's name.
	valueInHeader = regexp.MustCompile(`(?s)([:=]).+`)
)

// Quote returns the value of the field at path for a message. It hides a secret value, and the password and query of a URL.
func Quote(path string, value any) string {
	if IsSecret(path) && value != "" {
		return "the value"
	}
	text := fmt.Sprint(value)
	text = userInURL.ReplaceAllString(text, "://xxxxx@")
	text = queryInURL.ReplaceAllString(text, "${1}xxxxx")
	if isField(path, "headers.name") {
		text = valueInHeader.ReplaceAllString(text, "${1}xxxxx")
	}
	return strconv.Quote(text)
}
