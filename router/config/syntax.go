package config

import (
	"bytes"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	yamlv2 "go.yaml.in/yaml/v2"
)

var yamlLine = regexp.MustCompile(`^yaml: line (\d+): (.*)$`)

// zeroBasedLineError matches the YAML parser's structural errors, whose line numbers start at 0. In its other errors they start
// at 1.
var zeroBasedLineError = regexp.MustCompile("^did not find expected (key|node|'-'|','|<)")

// unknownAnchor matches a YAML error that must not be shown verbatim: the supposed anchor name may be an unquoted password
// that begins with "*".
var unknownAnchor = regexp.MustCompile(`unknown anchor '(.*)' referenced`)

// syntaxProblem converts the syntax error of a document that begins at firstLine to a Problem. It parses source again with
// yaml v2, which reports the line of the error; the newer parser reports only the start of the enclosing block.
func syntaxProblem(path string, source []byte, firstLine int, err error) *Problem {
	stream := yamlv2.NewDecoder(bytes.NewReader(source))
	var older error
	for older == nil {
		older = stream.Decode(new(struct{}))
	}
	message := fmt.Sprint(err)
	if strings.HasPrefix(older.Error(), "yaml: line ") {
		message = older.Error()
	}
	p := &Problem{File: path, Line: firstLine, Message: "the document that begins here is not YAML: " + strings.TrimPrefix(message, "yaml: ")}
	if m := unknownAnchor.FindStringSubmatch(message); m != nil {
		before, _, _ := bytes.Cut(source, []byte("*"+m[1]))
		p.Line += countLines(before)
		p.Message = "an alias has no anchor in its document: define it, or write values that begin with '*' in quotes"
		return p
	}
	if m := yamlLine.FindStringSubmatch(message); m != nil {
		line, _ := strconv.Atoi(m[1])
		if zeroBasedLineError.MatchString(m[2]) {
			line++
		}
		p.Line += line - 1
		p.Message = "this is not YAML, here or in the line above: " + m[2]
		if strings.HasPrefix(m[2], "found ") && indentedWithTab(source, line) {
			p.Message = "this line is indented with a tab: YAML takes spaces alone"
		}
	}
	return p
}

// indentedWithTab reports whether a line, counted from 1, begins with white space that contains a tab.
func indentedWithTab(content []byte, line int) bool {
	for text := range bytes.Lines(content) {
		if line--; line == 0 {
			return bytes.IndexByte(text[:len(text)-len(bytes.TrimLeft(text, " \t"))], '\t') >= 0
		}
	}
	return false
}
