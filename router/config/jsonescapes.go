package config

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"unicode/utf16"
)

var (
	documentSeparator = regexp.MustCompile(`(?m)^---`)
	// jsonEscape matches an escaped surrogate pair or slash. It also matches an escaped backslash, so that the second
	// backslash is not taken for the start of an escape.
	jsonEscape = regexp.MustCompile(`\\[\\/]|\\u[dD][89abAB][[:xdigit:]]{2}\\u[dD][c-fC-F][[:xdigit:]]{2}`)
)

// rewriteJSONEscapes rewrites the JSON documents of a file for the YAML parser, which refuses two escapes
// of JSON: that of a slash, and the surrogate pair of a character above U+FFFF, such as an emoji. Other
// documents and all line numbers stay as they are.
func rewriteJSONEscapes(content []byte) []byte {
	if !jsonEscape.Match(content) {
		return content
	}
	var documents [][]byte
	for _, text := range documentSeparator.Split(string(content), -1) {
		document := []byte(text)
		if json.Valid(document) {
			document = jsonEscape.ReplaceAllFunc(document, yamlEscape)
		}
		documents = append(documents, document)
	}
	return bytes.Join(documents, []byte("---"))
}

// yamlEscape converts a JSON escape sequence matched by jsonEscape to its YAML equivalent.
func yamlEscape(escape []byte) []byte {
	switch escape[1] {
	case '\\':
		return escape
	case '/':
		return escape[1:]
	}
	high, _ := strconv.ParseInt(string(escape[2:6]), 16, 32)
	low, _ := strconv.ParseInt(string(escape[8:]), 16, 32)
	return fmt.Appendf(nil, `\U%08X`, utf16.DecodeRune(rune(high), rune(low)))
}
