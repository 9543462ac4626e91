package config

import (
	"bytes"
	"fmt"
	"strings"
	"unicode/utf8"
)

// encodingProblem returns a Problem for the first line of content that is not UTF-8 text, or nil. The YAML parser's own
// error speaks only of invalid octets.
func encodingProblem(path string, content []byte) *Problem {
	line := 0
	for text := range bytes.Lines(content) {
		line++
		switch {
		case bytes.IndexByte(text, 0) >= 0:
			return &Problem{File: path, Line: line, Message: "this is not UTF-8 text, perhaps UTF-16: save the file as UTF-8"}
		// Do not quote the invalid word: in a file with a Secret, it may be a password.
		case !utf8.Valid(text) && bytes.Contains(content, []byte(kindSecret)):
			return &Problem{File: path, Line: line, Message: "this line is not UTF-8, perhaps Latin-1: save the file as UTF-8"}
		case !utf8.Valid(text):
			return &Problem{File: path, Line: line, Message: fmt.Sprintf("%q is not UTF-8, perhaps Latin-1: save the file as UTF-8", firstInvalid(text))}
		}
	}
	return nil
}

// indentedWithTab reports whether a line, counted from 1, begins with white space that contains a
// tab.
func indentedWithTab(content []byte, line int) bool {
	for text := range bytes.Lines(content) {
		if line--; line == 0 {
			return bytes.IndexByte(text[:len(text)-len(bytes.TrimLeft(text, " \t"))], '\t') >= 0
		}
	}
	return false
}

// firstInvalid returns the first word that is not UTF-8.
func firstInvalid(text []byte) string {
	for _, word := range bytes.Fields(text) {
		if !utf8.Valid(word) {
			return strings.TrimRight(string(word[:min(len(word), 40)]), ",}]")
		}
	}
	return ""
}
