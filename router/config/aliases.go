package config

import (
	"fmt"

	"go.yaml.in/yaml/v3"
)

// aliasMeter limits the text that the aliases of one file repeat. maxNodes counts only values, of which each can be long. The
// zero value is ready to use.
type aliasMeter struct {
	// sizes holds the bytes of text in each anchored node, with its aliases expanded. Anchors outlive their document.
	sizes map[*yaml.Node]int
	// repeated is the number of bytes that all aliases so far expand to. It stops growing above maxFileSize.
	repeated int
}

// check measures the next document of a file, and returns a Problem if the file's aliases repeat too much text.
func (m *aliasMeter) check(path string, doc *yaml.Node) *Problem {
	m.measure(doc)
	if m.repeated <= maxFileSize {
		return nil
	}
	return &Problem{File: path, Line: doc.Line, Message: fmt.Sprintf("aliases expand to more than %d bytes: write fewer aliases", maxFileSize)}
}

func (m *aliasMeter) measure(n *yaml.Node) int {
	if m.repeated > maxFileSize {
		return 0
	}
	if n.Kind == yaml.AliasNode {
		m.repeated += m.sizes[n.Alias]
		return m.sizes[n.Alias]
	}
	size := len(n.Value)
	for _, child := range n.Content {
		size += m.measure(child)
	}
	if n.Anchor != "" {
		if m.sizes == nil {
			m.sizes = map[*yaml.Node]int{}
		}
		m.sizes[n] = size
	}
	return size
}
