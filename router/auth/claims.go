package auth

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"slices"
	"strings"
	"time"
)

// maxTokenSize is the size of the largest token that is read, in bytes.
const maxTokenSize = 16 << 10

// verifiedToken holds the claims of a JSON Web Token that has passed verification.
type verifiedToken struct {
	subject string
	expires time.Time
	claims  map[string]any
}

// readClaims returns the claims of a JSON Web Token. They are not verified.
func readClaims(token string) (claims map[string]any, ok bool) {
	if len(token) > maxTokenSize || strings.Count(token, ".") != 2 {
		return nil, false
	}
	claims = decodeSegment(strings.Split(token, ".")[1])
	return claims, claims != nil
}

// headerField returns a string field of a token's header, or "".
func headerField(token, name string) string {
	header, _, _ := strings.Cut(token, ".")
	text, _ := decodeSegment(header)[name].(string)
	return text
}

// decodeSegment returns the header or payload of a token, or nil if it is malformed. Numbers are of the type
// json.Number, since two long ids may be the same float64.
func decodeSegment(segment string) (object map[string]any) {
	text, err := base64.RawURLEncoding.DecodeString(segment)
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	if err != nil || !json.Valid(text) || decoder.Decode(&object) != nil {
		return nil
	}
	return object
}

// claimAt returns the value of a claim, or nil. Each dot in the path either leads into an object or is part
// of a name, such as a URL or the id of a Keycloak client.
func claimAt(claims map[string]any, path string) any {
	if value, ok := claims[path]; ok {
		return value
	}
	for i, c := range path {
		if c != '.' {
			continue
		}
		if inner, ok := claims[path[:i]].(map[string]any); ok {
			if value := claimAt(inner, path[i+1:]); value != nil {
				return value
			}
		}
	}
	return nil
}

// claimTexts returns the values of a claim that is a string or a list of strings.
func claimTexts(claim any) (all []string) {
	switch claim := claim.(type) {
	case string:
		return []string{claim}
	case []any:
		for _, one := range claim {
			if text, ok := one.(string); ok {
				all = append(all, text)
			}
		}
	}
	return all
}

// issuerOf returns the claim iss. It normalizes Google's issuer, which tokens name with or without "https://".
func issuerOf(claims map[string]any) string {
	name, _ := claims["iss"].(string)
	if name == "accounts.google.com" {
		return "https://" + name
	}
	return name
}

func (i *issuer) audiencesOf(claims map[string]any) []string {
	if claims["aud"] == nil && i.audienceClaim != "" {
		return claimTexts(claimAt(claims, i.audienceClaim))
	}
	return claimTexts(claims["aud"])
}

func (i *issuer) authIDOf(p *verifiedToken) string {
	authID, _ := claimAt(p.claims, i.authIDClaim).(string)
	if authID == "" {
		return ""
	}
	return i.authIDPrefix + authID
}

func (i *issuer) attributesOf(p *verifiedToken) (*AttributeSet, error) {
	return SelectAttributes(i.attributeClaims, func(path string) any { return claimAt(p.claims, path) })
}

// failedVerificationClaim returns the name of the claim that marks the authid as not verified, or "". That name is the name of the
// authid's claim plus "_verified", as in email_verified or phone_number_verified. For email, Entra ID uses xms_edov instead.
func (i *issuer) failedVerificationClaim(p *verifiedToken) string {
	marks := []string{i.authIDClaim + "_verified"}
	if i.authIDClaim == "email" {
		marks = append(marks, "xms_edov")
	}
	for _, mark := range marks {
		switch claimAt(p.claims, mark) {
		case nil, true, "true", "1", json.Number("1"): // some issuers write booleans as text or numbers
		default:
			return mark
		}
	}
	return ""
}

// roleOf returns the role that a token grants in r, or else the issuer's default role, or nil. If the token lists several
// roles, it prefers the role that the client requested (wanted), and then follows the realm's order of declaration, because
// issuers list roles in no fixed order.
func (i *issuer) roleOf(r *Realm, p *verifiedToken, wanted string) *Role {
	names := i.roleNames(p)
	for _, name := range append([]string{wanted}, r.tokens.roles...) {
		if role := r.roles[name]; role != nil && slices.Contains(names, name) {
			return role
		}
	}
	return r.roles[i.role]
}

func (i *issuer) roleNames(p *verifiedToken) []string {
	if i.roleClaim == "" {
		return nil
	}
	claim := claimAt(p.claims, i.roleClaim)
	// Only OAuth scopes are split at spaces: the group "former admin" must not grant the role admin.
	if scopes, ok := claim.(string); ok && (i.roleClaim == "scope" || i.roleClaim == "scp") {
		return strings.Fields(scopes)
	}
	return claimTexts(claim)
}
