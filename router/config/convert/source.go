package convert

import (
	"bytes"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/wamp-operator/wamp-operator/router/config"
)

// parse parses a YAML or JSON file. JSON may contain comments, trailing commas and single quotes.
func parse(name string, content []byte) (*value, error) {
	text, err := decode(content)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	format := "YAML"
	if looksLikeJSON(text) {
		text, format = jsonAsYAML(text), "JSON"
	}
	node, err := config.ParseYAML(name, text)
	if err != nil {
		return nil, syntaxError(err, format)
	}
	if node == nil {
		return nil, fmt.Errorf("%s: the file is empty", name)
	}
	b := builder{name: name}
	v := b.value(node, "", 0)
	if b.err != nil {
		return nil, b.err
	}
	return v, nil
}

// syntaxError rewrites "not YAML" in a parse error to name the file's actual format.
func syntaxError(err error, format string) error {
	var problem *config.Problem
	if errors.As(err, &problem) {
		problem.Message = strings.Replace(problem.Message, "not YAML", "not "+format, 1)
	}
	return err
}

// decode converts UTF-8 or UTF-16 content to UTF-8 without a byte-order mark.
func decode(content []byte) ([]byte, error) {
	decoder := unicode.BOMOverride(transform.Nop)
	// Detect UTF-16 without a byte-order mark: the first character is ASCII, so one of its two bytes is zero.
	if len(content) >= 2 {
		switch {
		case content[0] == 0 && content[1] != 0:
			decoder = unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM).NewDecoder()
		case content[0] != 0 && content[1] == 0:
			decoder = unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM).NewDecoder()
		}
	}
	text, _, err := transform.Bytes(decoder, content)
	if err != nil {
		return nil, errors.New("the file is not text")
	}
	line := 1
	for part := range bytes.Lines(text) {
		if !utf8.Valid(part) || bytes.IndexByte(part, 0) >= 0 {
			return nil, fmt.Errorf("line %d is not UTF-8 text, perhaps Latin-1: save the file as UTF-8", line)
		}
		line++
	}
	return text, nil
}

// looksLikeJSON reports whether the first character after white space and comments begins an object or a list.
func looksLikeJSON(text []byte) bool {
	rest := bytes.TrimSpace(jsonAsYAML(text))
	return len(rest) > 0 && (rest[0] == '{' || rest[0] == '[')
}

// jsonAsYAML prepares JSON for the YAML parser. It replaces comments and tabs with spaces, which preserves line and column
// numbers, and rewrites surrogate pairs as YAML escapes. The parser already accepts the other common extensions of JSON.
func jsonAsYAML(text []byte) []byte {
	out := make([]byte, 0, len(text))
	for i := 0; i < len(text); {
		switch c := text[i]; {
		case c == '"' || c == '\'':
			end := endOfString(text, i)
			out = append(out, joinSurrogates(text[i:end])...)
			i = end
		case c == '#' || c == '/' && bytes.HasPrefix(text[i:], []byte("//")) && (i == 0 || text[i-1] != ':'):
			for ; i < len(text) && text[i] != '\n'; i++ {
				out = append(out, ' ')
			}
		case c == '/' && bytes.HasPrefix(text[i:], []byte("/*")):
			end := len(text)
			if n := bytes.Index(text[i+2:], []byte("*/")); n >= 0 {
				end = i + 2 + n + 2
			}
			for ; i < end; i++ {
				if text[i] == '\n' {
					out = append(out, '\n')
				} else {
					out = append(out, ' ')
				}
			}
		case c == '\t':
			out = append(out, ' ')
			i++
		default:
			out = append(out, c)
			i++
		}
	}
	return out
}

// endOfString returns the index after the closing quote of the string literal that starts at text[begin].
func endOfString(text []byte, begin int) int {
	for i := begin + 1; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case text[begin]:
			return i + 1
		}
	}
	return len(text)
}

// joinSurrogates writes "\ud83d\ude00" as "\U0001f600".
func joinSurrogates(text []byte) []byte {
	if !bytes.Contains(text, []byte(`\u`)) {
		return text
	}
	unit := func(s string) rune {
		if len(s) < 6 || s[:2] != `\u` {
			return 0
		}
		n, err := strconv.ParseUint(s[2:6], 16, 16)
		if err != nil {
			return 0
		}
		return rune(n)
	}
	var out strings.Builder
	for s := string(text); s != ""; {
		first := unit(s)
		switch {
		case utf16.IsSurrogate(first):
			n := 6
			if len(s) >= 12 && utf16.DecodeRune(first, unit(s[6:])) != utf8.RuneError {
				first = utf16.DecodeRune(first, unit(s[6:]))
				n = 12
			} else {
				first = utf8.RuneError
			}
			fmt.Fprintf(&out, `\U%08x`, first)
			s = s[n:]
		case s[0] == '\\' && len(s) > 1: // copy other escapes whole, including an escaped backslash
			out.WriteString(s[:2])
			s = s[2:]
		default:
			out.WriteByte(s[0])
			s = s[1:]
		}
	}
	return []byte(out.String())
}
