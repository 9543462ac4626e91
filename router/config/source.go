package config

import (
	"bytes"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"
	"iter"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"github.com/wamp-operator/wamp-operator/internal/textinput"
)

// This file splits a file into documents, and finds the line of each value. kubectl's own reader reports no positions, and
// misses a separator after U+2028, with which a document of the operator's snapshot can end.

// document is one YAML or JSON document of a file, or one item of a List.
type document struct {
	// Node is the syntax tree, with the lines of the file. Its parser reads YAML 1.2 and kubectl reads YAML 1.1, so only
	// the method plainObject takes values from it.
	*yaml.Node
	file string
	// source is the text of the document. The method convert replaces it with object.
	source []byte
	isJSON bool
	object map[string]any
}

// problem returns a Problem with the line of the field at path, or of the document if path is "".
func (d *document) problem(path, format string, args ...any) *Problem {
	line, _ := locate(d.Node, path)
	return &Problem{File: d.file, Line: line, Path: path, Message: fmt.Sprintf(format, args...)}
}

// ParseYAML returns the first document of a YAML or JSON file, or nil if it is empty. An error is a [Problem] with the line.
func ParseYAML(path string, content []byte) (*yaml.Node, error) {
	doc, err := firstDocument(path, content)
	if doc == nil {
		return nil, err
	}
	return doc.Node, nil
}

// firstDocument returns the first document of a file, or nil if there is none.
func firstDocument(path string, content []byte) (*document, error) {
	for doc, problem := range documentsIn(path, content) {
		if problem != nil {
			return nil, problem
		}
		return doc, nil
	}
	return nil, nil
}

// documentsIn yields the documents of a file that are not empty. It ends after the first Problem.
func documentsIn(path string, content []byte) iter.Seq2[*document, *Problem] {
	return func(yield func(*document, *Problem) bool) {
		text, line, err := textinput.Decode(content)
		if err != nil {
			yield(nil, &Problem{File: path, Line: line, Message: err.Error()})
			return
		}
		// Each of several joined files may begin with a byte order mark.
		text = bytes.ReplaceAll(text, []byte("\n\ufeff"), []byte("\n"))
		var aliases aliasMeter
		for line := 1; len(text) > 0; {
			doc, length, problem := nextDocument(path, text, line)
			if doc != nil {
				problem = aliases.check(doc)
			}
			if problem != nil {
				yield(nil, problem)
				return
			}
			if doc != nil && !yield(doc, nil) {
				return
			}
			line += countLines(text[:length])
			text = text[length:]
		}
	}
}

func countLines(text []byte) int { return bytes.Count(text, []byte("\n")) }

const (
	separator = "---"
	endMarker = "...\n"
)

// nextDocument parses the document at the start of text, which is at the given line of its file. length is the number of
// bytes that it has read. doc is nil for an empty document.
func nextDocument(path string, text []byte, line int) (doc *document, length int, problem *Problem) {
	// JSON has a parser of its own: YAML lacks some of its escapes, and objects may follow each other without a separator.
	body := bytes.TrimLeft(bytes.TrimPrefix(text, []byte(separator)), " \t\n")
	if bytes.HasPrefix(body, []byte("{")) || bytes.HasPrefix(body, []byte("[")) {
		start := len(text) - len(body)
		// The decoder reads a bytes.Buffer in place.
		r := jsonReader{Decoder: jsontext.NewDecoder(bytes.NewBuffer(body), jsontext.AllowDuplicateNames(true)), text: body, line: line + countLines(text[:start])}
		if node, err := r.node(); err == nil {
			rest := bytes.TrimPrefix(bytes.TrimLeft(body[r.offset:], " \t\n"), []byte(endMarker))
			return &document{Node: node, file: path, source: body[:r.offset], isJSON: true}, len(text) - len(rest), nil
		}
	}
	source := text[:documentLength(text)]
	stream := yaml.NewDecoder(bytes.NewReader(source))
	var root yaml.Node
	err := stream.Decode(&root)
	if err == nil {
		err = stream.Decode(new(yaml.Node)) // finds text after the end of the document, which kubectl would drop
	}
	switch {
	case !errors.Is(err, io.EOF):
		return nil, 0, syntaxProblem(path, source, line, err)
	case root.IsZero() || root.Content[0].Tag == nullTag:
		return nil, len(source), nil
	}
	addToLines(&root, line-1)
	return &document{Node: root.Content[0], file: path, source: source}, len(source), nil
}

// lineBreaks are the characters that end a line in YAML 1.1, apart from CR.
const lineBreaks = "\n\u0085\u2028\u2029"

// documentLength returns the offset of the separator that ends the first document of text, or the length of text.
func documentLength(text []byte) int {
	for at := 0; ; at++ {
		found := bytes.Index(text[at:], []byte(separator))
		if found < 0 {
			return len(text)
		}
		at += found
		before, _ := utf8.DecodeLastRune(text[:at])
		after, size := utf8.DecodeRune(text[at+len(separator):])
		if !strings.ContainsRune(lineBreaks, before) || size > 0 && !strings.ContainsRune(" \t"+lineBreaks, after) {
			continue
		}
		// Directives belong to the document that the separator begins.
		if start := directivesStart(text[:at]); start > 0 {
			return start
		}
	}
}

// directivesStart returns the offset of the directives, such as %YAML 1.1, at the end of text, or the length of text.
func directivesStart(text []byte) int {
	start := len(text)
	for len(text) > 0 {
		at := bytes.LastIndexByte(text[:len(text)-1], '\n') + 1
		switch line := text[at:]; {
		case bytes.HasPrefix(line, []byte("%YAML ")), bytes.HasPrefix(line, []byte("%TAG ")):
			start = at
		case line[0] != '#' && line[0] != '\n':
			return start
		}
		text = text[:at]
	}
	return start
}

func addToLines(n *yaml.Node, lines int) {
	n.Line += lines
	for _, child := range n.Content {
		addToLines(child, lines)
	}
}

// jsonReader builds the syntax tree of a JSON value.
type jsonReader struct {
	*jsontext.Decoder
	text []byte
	// offset is the end of the last token in text, and line is its line in the file.
	offset, line int
}

func (r *jsonReader) token() (jsontext.Token, error) {
	token, err := r.ReadToken()
	end := int(r.InputOffset())
	r.line += countLines(r.text[r.offset:end])
	r.offset = end
	return token, err
}

func (r *jsonReader) node() (*yaml.Node, error) {
	token, err := r.token()
	if err != nil {
		return nil, err
	}
	n := &yaml.Node{Kind: yaml.ScalarNode, Line: r.line}
	switch token.Kind() {
	case '{':
		n.Kind = yaml.MappingNode
	case '[':
		n.Kind = yaml.SequenceNode
	case '"':
		n.Style = yaml.DoubleQuotedStyle
		n.Value = token.String()
	default:
		n.Value = token.String()
	}
	n.Tag = n.ShortTag()
	if n.Kind == yaml.ScalarNode {
		return n, nil
	}
	for r.PeekKind() != '}' && r.PeekKind() != ']' {
		child, err := r.node()
		if err != nil {
			return nil, err
		}
		n.Content = append(n.Content, child)
	}
	_, err = r.token()
	return n, err
}
