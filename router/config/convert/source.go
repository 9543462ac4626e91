package convert

import (
	"bytes"
	"encoding/json"
	"fmt"
	"path/filepath"

	"github.com/tailscale/hujson"

	"github.com/wamp-operator/wamp-operator/internal/textinput"
	"github.com/wamp-operator/wamp-operator/router/config"
)

// parse parses a YAML or JSON file. JSON may contain comments and trailing commas.
func parse(name string, content []byte) (*value, error) {
	text, line, err := textinput.Decode(content)
	if err != nil {
		return nil, fmt.Errorf("%s:%d: %w", name, line, err)
	}
	if beginsLikeJSON(text) && !json.Valid(text) {
		standard, err := standardJSON(name, text)
		switch extension := filepath.Ext(name); {
		case err == nil:
			text = standard
		case extension != ".yaml" && extension != ".yml":
			return nil, err
		}
	}
	node, err := config.ParseYAML(name, text)
	if err != nil {
		return nil, err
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

// beginsLikeJSON reports whether text begins with an object, a list or a comment of JSON.
func beginsLikeJSON(text []byte) bool {
	return bytes.IndexAny(bytes.TrimSpace(text), "{[/") == 0
}

// maxBrackets bounds the depth of JSON with comments, which hujson parses by recursion without a limit.
const maxBrackets = 1 << 17

// standardJSON replaces the comments and trailing commas of text with spaces.
func standardJSON(name string, text []byte) ([]byte, error) {
	if bytes.Count(text, []byte("["))+bytes.Count(text, []byte("{")) > maxBrackets {
		return nil, fmt.Errorf("%s: the file is not standard JSON, and has too many values, or too many inside one another", name)
	}
	standard, err := hujson.Standardize(append(bytes.Clone(text), '\n')) // a comment must end with a line break
	if err != nil {
		// Show only the position, because the error may quote a password.
		var line, column int
		_, _ = fmt.Sscanf(err.Error(), "hujson: line %d, column %d", &line, &column)
		return nil, fmt.Errorf("%s:%d: this is not JSON, at column %d: check the commas, brackets and double quotes", name, line, column)
	}
	return standard, nil
}
