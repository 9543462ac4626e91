package convert

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	yamlv2 "go.yaml.in/yaml/v2"
	"go.yaml.in/yaml/v3"

	"github.com/wamp-operator/wamp-operator/internal/phrase"
)

// document is a generated resource with the YAML comments to insert into it.
type document struct {
	object any
	notes  []note
}

// note is a YAML comment on the field at a path such as spec.roles[0]. If that field does not exist, the comment goes at the
// end of its closest existing parent.
type note struct{ path, text string }

func (d *document) note(path, format string, args ...any) {
	text := safeSprintf(format, args...)
	if text != "" && !slices.Contains(d.notes, note{path, text}) {
		d.notes = append(d.notes, note{path, text})
	}
}

// safeSprintf is like fmt.Sprintf, but replaces unprintable characters in string arguments, so that text from the input file
// cannot break out of a comment line.
func safeSprintf(format string, args ...any) string {
	for i, arg := range args {
		if text, ok := arg.(string); ok {
			args[i] = strings.Map(func(r rune) rune {
				if unicode.IsPrint(r) {
					return r
				}
				return unicode.ReplacementChar
			}, text)
		}
	}
	return fmt.Sprintf(format, args...)
}

// Maximum widths in the generated YAML, in bytes.
const (
	flowWidth        = 112 // a map or list written on one line
	lineCommentWidth = 60  // a comment at the end of a value's line
	commentWidth     = 100 // a comment on its own lines
)

// yaml returns the document with its comments.
func (d *document) yaml() ([]byte, error) {
	raw, err := json.Marshal(d.object)
	if err != nil {
		return nil, err
	}
	var doc yaml.Node
	if err := yaml.Unmarshal(raw, &doc); err != nil {
		return nil, err
	}
	root := doc.Content[0]
	if c := root.Content; len(c) > 3 && c[2].Value == "apiVersion" { // put apiVersion before kind, as is customary
		c[0], c[1], c[2], c[3] = c[2], c[3], c[0], c[1]
	}
	targets := make([]commentTarget, len(d.notes))
	for i, n := range d.notes {
		targets[i] = findCommentTarget(root, n.path)
	}
	block := map[*yaml.Node]bool{root: true}
	for _, p := range targets {
		for _, above := range p.ancestors {
			block[above] = true
		}
	}
	for i := 0; i+1 < len(root.Content); i += 2 {
		if name := root.Content[i].Value; name == "spec" || name == "stringData" {
			block[root.Content[i+1]] = true
		}
	}
	setStyles(root, block)
	for i, p := range targets {
		texts := []string{d.notes[i].text}
		for j := i + 1; j < len(targets); j++ {
			if targets[j].value == p.value && targets[j].after == p.after {
				texts, targets[j].value = append(texts, d.notes[j].text), nil
			}
		}
		if p.value != nil {
			p.comment(texts)
		}
	}
	var out bytes.Buffer
	encoder := yaml.NewEncoder(&out)
	encoder.SetIndent(2)
	encoder.CompactSeqIndent()
	if err := encoder.Encode(&doc); err != nil {
		return nil, err
	}
	return out.Bytes(), encoder.Close()
}

// commentTarget is the YAML node to which a comment is attached.
type commentTarget struct {
	ancestors []*yaml.Node // enclosing nodes, which must use block style
	key       *yaml.Node   // nil for an item of a list
	value     *yaml.Node
	after     bool // true if the field is missing, so the comment follows the parent's last field
}

var pathStep = regexp.MustCompile(`[^.\[\]]+`)

func findCommentTarget(root *yaml.Node, path string) commentTarget {
	p := commentTarget{value: root}
steps:
	for _, name := range pathStep.FindAllString(path, -1) {
		within := p.value
		switch within.Kind {
		case yaml.MappingNode:
			for i := 0; i+1 < len(within.Content); i += 2 {
				if within.Content[i].Value == name {
					p.ancestors, p.key, p.value = append(p.ancestors, within), within.Content[i], within.Content[i+1]
					continue steps
				}
			}
		case yaml.SequenceNode:
			if i, err := strconv.Atoi(name); err == nil && i < len(within.Content) {
				p.ancestors, p.key, p.value = append(p.ancestors, within), nil, within.Content[i]
				continue
			}
		}
		if n := len(within.Content); within.Kind == yaml.MappingNode && n > 0 {
			p.ancestors, p.key, p.value, p.after = append(p.ancestors, within), within.Content[n-2], within.Content[n-1], true
		}
		break
	}
	return p
}

func (t *commentTarget) comment(texts []string) {
	at := t.value
	if t.key != nil {
		at = t.key
	}
	oneLine := t.value.Kind == yaml.ScalarNode || t.value.Style&yaml.FlowStyle != 0
	switch all := wrap(strings.Join(texts, "\n")); {
	case t.after:
		at.FootComment = strings.TrimPrefix(at.FootComment+"\n"+all, "\n")
	case oneLine && len(texts) == 1 && len(texts[0]) <= lineCommentWidth:
		t.value.LineComment = all
	default:
		at.HeadComment = all
	}
}

// wrap formats text as YAML comment lines of at most commentWidth. Indented lines are shell commands, and are not wrapped.
func wrap(text string) string {
	var lines []string
	for line := range strings.SplitSeq(text, "\n") {
		if strings.HasPrefix(line, " ") {
			lines = append(lines, "# "+line)
			continue
		}
		for _, part := range phrase.Wrap(line, commentWidth-len("# ")) {
			lines = append(lines, strings.TrimSpace("# "+part))
		}
	}
	return strings.Join(lines, "\n")
}

// setStyles selects flow style for short maps and lists, except those in block. It also quotes the strings that YAML 1.1
// parsers would read as another type.
func setStyles(n *yaml.Node, block map[*yaml.Node]bool) {
	n.Style = 0
	if n.Kind == yaml.ScalarNode {
		if n.Tag == "!!str" && !isPlainScalar(n.Value) {
			n.Style = yaml.DoubleQuotedStyle
		}
		return
	}
	for _, part := range n.Content {
		setStyles(part, block)
	}
	if !block[n] && width(n, 0) <= flowWidth {
		n.Style = yaml.FlowStyle
	}
}

func isPlainScalar(text string) bool {
	out, err := yamlv2.Marshal(text)
	return err == nil && string(out) == text+"\n"
}

// width estimates the length of a value in flow style. It returns more than flowWidth for a value that is too deeply nested
// for one line.
func width(n *yaml.Node, depth int) int {
	if n.Kind == yaml.ScalarNode {
		return len(n.Value) + 2
	}
	if depth == 2 || depth == 0 && n.Kind == yaml.SequenceNode && len(n.Content) > 0 && n.Content[0].Kind != yaml.ScalarNode {
		return flowWidth + 1
	}
	total := 0
	for _, part := range n.Content {
		total += width(part, depth+1)
	}
	return total
}
