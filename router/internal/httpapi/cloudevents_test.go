package httpapi

import "testing"

// Quotes in an attribute, such as an ETag, are kept as part of its value, because the JavaScript SDK of CloudEvents sends values
// unencoded.
func TestAttributesKeepTheirQuotes(t *testing.T) {
	for value, want := range map[string]string{
		`"33a6"`:     `"33a6"`,
		`"C:\new"`:   `"C:\new"`,
		`%2233a6%22`: `"33a6"`,
	} {
		if got := decodeAttribute("Ce-Etag", value); got != want {
			t.Errorf("%s is read as %s, want %s", value, got, want)
		}
	}
}
