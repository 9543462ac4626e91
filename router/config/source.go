package config

import (
	"bytes"
	"errors"
	"io"

	"go.yaml.in/yaml/v3"
)

// ParseYAML returns the first document of a file, or nil if it is empty. An error is a [Problem] with the line.
func ParseYAML(path string, content []byte) (*yaml.Node, error) {
	var doc yaml.Node
	err := yaml.NewDecoder(bytes.NewReader(rewriteJSONEscapes(content))).Decode(&doc)
	switch {
	case errors.Is(err, io.EOF):
		return nil, nil
	case err != nil:
		return nil, syntaxProblem(path, content, err)
	}
	return doc.Content[0], nil
}
