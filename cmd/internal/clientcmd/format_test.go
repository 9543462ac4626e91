package clientcmd

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

func TestYAMLHasTheValuesOfJSON(t *testing.T) {
	const sent = `{"args":["2","no","~","","a: b","two\nlines\n","\ud83d\ude00\/","\u0000AQI=","\u001b[2J",1.5,true,null,[],{}],"kwargs":{"<<":{"on":1}}}`
	var out strings.Builder
	if err := format("yaml").print(&out, json.RawMessage(sent)); err != nil {
		t.Fatal(err)
	}
	var got, want any
	if err := yaml.Unmarshal([]byte(out.String()), &got); err != nil {
		t.Fatalf("the output is not valid YAML: %v\n%s", err, &out)
	}
	if err := json.Unmarshal([]byte(sent), &want); err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %q, want %q, from\n%s", got, want, &out)
	}
}

func TestYAMLKeepsDigitsAndOrder(t *testing.T) {
	var out strings.Builder
	if err := format("yaml").print(&out, json.RawMessage(`{"z":123456789012345678901234567890,"a":["com.example.add",1E5,2.5e-7]}`)); err != nil {
		t.Fatal(err)
	}
	if want := "---\nz: 123456789012345678901234567890\na:\n  - com.example.add\n  - 1.0e+5\n  - 2.5e-7\n"; out.String() != want {
		t.Errorf("YAML output = %q, want %q", &out, want)
	}
}
