package config

import (
	"encoding/base64"
	"fmt"
	"maps"
	"slices"

	"go.yaml.in/yaml/v3"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

const (
	kindSecret    = "Secret"
	secretVersion = "v1"
)

// secret is a Kubernetes Secret. Data and StringData accept any value, because the problems of document.decode quote an
// invalid one, and the content of a Secret must not be logged.
type secret struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata"`
	Type              string `json:"type,omitempty"`
	Immutable         *bool  `json:"immutable,omitempty"`
	Data              any    `json:"data,omitempty"`
	StringData        any    `json:"stringData,omitempty"`
}

// secretParts are the fields with a Secret's values. As in Kubernetes, the second overrides the first.
var secretParts = []string{"data", "stringData"}

// checkSecretSyntax returns the entries that YAML would not read as the text that is written, such as an unquoted password
// that begins with "!".
func checkSecretSyntax(doc *document) (found []*Problem) {
	for _, part := range secretParts {
		entries := valueOf(doc.Node, part)
		if entries.Kind != yaml.MappingNode && entries.ShortTag() != nullTag {
			found = append(found, doc.problem(part, "this must be a map of names and texts"))
		}
		for key, value := range fieldsOf(entries) {
			switch {
			// Do not print the key: in a typo such as {ann:secret}, it contains the password.
			case value.Tag == nullTag && value.Value == "":
				message := fmt.Sprintf(`the entry in column %d has no value: write name: "text"`, key.Column)
				found = append(found, &Problem{File: doc.file, Line: key.Line, Path: part, Message: message})
			case value.Kind != yaml.ScalarNode, value.Style&yaml.TaggedStyle != 0 && value.Tag != "!!str":
				found = append(found, &Problem{File: doc.file, Line: key.Line, Path: part + "." + key.Value, Message: secretNeedsQuotes})
			}
		}
	}
	return found
}

const secretNeedsQuotes = "this must be a text: write it in quotes"

// secretData returns the values of a decoded Secret.
func secretData(doc *document) (data map[string][]byte, found []*Problem) {
	data = map[string][]byte{}
	for _, part := range secretParts {
		entries, _ := doc.object[part].(map[string]any)
		for _, name := range slices.Sorted(maps.Keys(entries)) {
			text, isText := entries[name].(string)
			raw, err := base64.StdEncoding.DecodeString(text)
			switch {
			case len(found) > maxProblems:
				return nil, found
			case !isText:
				found = append(found, doc.problem(part+"."+name, secretNeedsQuotes))
			case part == "stringData":
				data[name] = []byte(text)
			case err != nil:
				found = append(found, doc.problem(part+"."+name, "this is not base64: a text that is meant as it stands goes under stringData"))
			default:
				data[name] = raw
			}
		}
	}
	return data, found
}

// secret decodes a Secret manifest and stores its data in p.docs.
func (p *parser) secret(doc *document) {
	if found := checkSecretSyntax(doc); len(found) > 0 {
		p.problems = append(p.problems, found...)
		return
	}
	s := &secret{}
	found := doc.decode(s, nil)
	if s.Name == "" && len(found) == 0 {
		found = append(found, &Problem{File: doc.file, Line: doc.Line, Path: "metadata.name", Message: "write a name for the Secret"})
	}
	data, invalid := secretData(doc)
	if found = append(found, invalid...); len(found) > 0 {
		p.problems = append(p.problems, found...)
		return
	}
	name := types.NamespacedName{Namespace: s.Namespace, Name: s.Name}
	what := "Secret " + s.Name
	if s.Namespace != "" {
		what = "Secret " + name.String()
	}
	p.checkUnique(doc, what)
	if p.docs.secrets == nil {
		p.docs.secrets = map[types.NamespacedName]map[string][]byte{}
	}
	p.docs.secrets[name] = data
}

// Secret returns the data of a loaded Secret, and whether it exists. A Secret without a namespace matches every namespace,
// because kubectl can apply such a manifest to any.
func (d *Documents) Secret(namespace, name string) (map[string][]byte, bool) {
	for _, in := range []string{namespace, ""} {
		if data, ok := d.secrets[types.NamespacedName{Namespace: in, Name: name}]; ok {
			return data, true
		}
	}
	return nil, false
}
