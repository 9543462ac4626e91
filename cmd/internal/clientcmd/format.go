package clientcmd

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/wamp-operator/wamp-operator/internal/terminal"
)

// format is the value of -o.
type format string

func (f format) check() error {
	switch f {
	case "text", "table", "json", "yaml":
		return nil
	}
	return fmt.Errorf("-o %q: write text, json or yaml", f)
}

// isStructured reports whether the format is JSON or YAML.
func (f format) isStructured() bool { return f == "json" || f == "yaml" }

// print writes v as YAML if f is "yaml", and otherwise as JSON.
func (f format) print(w io.Writer, v any) error {
	if f == "yaml" {
		return printYAML(w, v)
	}
	return printJSON(w, v)
}

// printJSON writes v as one line of JSON.
func printJSON(w io.Writer, v any) error {
	if terminal.IsTerminal(w) {
		w = terminal.JSON{To: w}
	}
	e := json.NewEncoder(w)
	e.SetEscapeHTML(false)
	return e.Encode(v)
}

// printYAML writes the JSON form of v as one YAML document. Each begins with ---, because a command may print many.
func printYAML(w io.Writer, v any) error {
	text, err := json.Marshal(v)
	if err != nil {
		return err
	}
	tokens := json.NewDecoder(bytes.NewReader(text))
	tokens.UseNumber()
	node, err := yamlNode(tokens)
	if err != nil {
		return err
	}
	out := bytes.NewBufferString("---\n")
	e := yaml.NewEncoder(out)
	e.SetIndent(2)
	if err := e.Encode(node); err != nil {
		return err
	}
	if err := e.Close(); err != nil {
		return err
	}
	return printLine(w, string(bytes.TrimSuffix(out.Bytes(), []byte("\n"))))
}

// yamlNode converts the next JSON value in tokens to a YAML node. yaml.JSONToYAML is not used, because it rounds long
// numbers and rejects escapes that clients send, such as Python's surrogate pairs.
func yamlNode(tokens *json.Decoder) (*yaml.Node, error) {
	token, err := tokens.Token()
	if err != nil {
		return nil, err
	}
	node := &yaml.Node{Kind: yaml.ScalarNode}
	switch value := token.(type) {
	case json.Delim:
		node.Kind = yaml.SequenceNode
		if value == '{' {
			node.Kind = yaml.MappingNode
		}
		for tokens.More() {
			child, err := yamlNode(tokens)
			if err != nil {
				return nil, err
			}
			node.Content = append(node.Content, child)
		}
		_, err = tokens.Token() // the closing bracket
	case json.Number:
		node.Value = yamlNumber(value)
	case string:
		// Quote every string but a plain word, so that it cannot be parsed back as a number, a boolean or a merge key.
		node.SetString(value)
		if !plainWord.MatchString(value) || yamlKeyword.MatchString(value) {
			node.Style = yaml.DoubleQuotedStyle
		}
	case nil:
		node.Value = "null"
	default:
		node.Value = fmt.Sprint(value)
	}
	return node, err
}

// yamlNumber formats n for YAML without losing digits. It writes 1e5 as 1.0e+5, because YAML 1.1, which Python uses, parses
// 1e5 as a string.
func yamlNumber(n json.Number) string {
	mantissa, exponent, found := strings.Cut(strings.ToLower(n.String()), "e")
	if !found {
		return mantissa
	}
	if !strings.Contains(mantissa, ".") {
		mantissa += ".0"
	}
	if exponent[0] != '+' && exponent[0] != '-' {
		exponent = "+" + exponent
	}
	return mantissa + "e" + exponent
}

var (
	plainWord   = regexp.MustCompile(`^[A-Za-z][\w.-]*$`)
	yamlKeyword = regexp.MustCompile(`(?i)^(y|n|yes|no|on|off|true|false|null)$`)
)
