package v1alpha1

import (
	"bytes"
	"errors"
	"os"
	"reflect"
	"strings"
	"testing"

	utilerrors "k8s.io/apimachinery/pkg/util/errors"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"sigs.k8s.io/yaml"
)

type document interface {
	Default()
	Validate() error
	GetName() string
	GetAnnotations() map[string]string
}

// read returns the documents in a file that a router validates: realms, procedures, and clusters with a field that routers use.
func read(t *testing.T, path string) (out []document) {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for _, part := range bytes.Split(data, []byte("\n---\n")) {
		var kind struct {
			Kind     string `json:"kind"`
			Metadata struct {
				Annotations map[string]string `json:"annotations"`
			} `json:"metadata"`
		}
		if err := yaml.Unmarshal(part, &kind); err != nil {
			t.Fatal(err)
		}
		if kind.Metadata.Annotations["only"] == "server" {
			continue // only the API server checks this value, which the Go type may be unable to hold
		}
		var d document
		switch kind.Kind {
		case KindWampRealm:
			d = &WampRealm{}
		case KindWampProcedure:
			d = &WampProcedure{}
		case KindWampService:
			d = &WampService{}
		case KindWampCluster:
			d = &WampCluster{}
		default:
			continue
		}
		if err := yaml.Unmarshal(part, d); err != nil {
			t.Fatalf("decoding a document failed: %v\n%s", err, part)
		}
		if says := d.GetAnnotations()["says"]; kind.Kind == KindWampCluster && says != "" &&
			!strings.HasPrefix(says, "spec.replicas|") && !strings.HasPrefix(says, "spec.partitionPolicy|") && !strings.HasPrefix(says, "spec.egress.") {
			continue // routers do not use the invalid field
		}
		out = append(out, d)
	}
	return out
}

// Validate rejects the same documents as the API server, with the same field path and message. The test of the API server in
// controllers/envtest reads the same file.
func TestValidateRefusesWhatTheServerRefuses(t *testing.T) {
	n := 0
	for _, d := range read(t, "testdata/refused.yaml") {
		annotations := d.GetAnnotations()
		n++
		d.Default()
		err := d.Validate()
		if err == nil {
			t.Errorf("Validate accepts %s, want an error", d.GetName())
			continue
		}
		path, says, found := strings.Cut(annotations["says"], "|")
		if !found {
			path, says = "", path
		}
		if v := annotations["validate"]; v != "" {
			says = v
		}
		if !strings.Contains(err.Error(), says) || !strings.Contains(err.Error(), path) {
			t.Errorf("%s is refused with %q, want %q at %s", d.GetName(), err, says, path)
		}
		var all utilerrors.Aggregate
		if !errors.As(err, &all) {
			t.Fatalf("%s: the error is a %T, want an Aggregate", d.GetName(), err)
		}
		for _, e := range all.Errors() {
			var at *field.Error
			if !errors.As(e, &at) || at.Field == "" || at.Detail == "" {
				t.Errorf("%s: error = %#v, want a field.Error with a field and a detail", d.GetName(), e)
			}
		}
	}
	if n < 20 {
		t.Fatalf("only %d documents were checked, want at least 20", n)
	}
}

func TestValidateAcceptsWhatMakesSense(t *testing.T) {
	for _, d := range read(t, "testdata/accepted.yaml") {
		d.Default()
		if err := d.Validate(); err != nil {
			t.Errorf("%s: Validate = %v, want nil", d.GetName(), err)
		}
	}
}

// Length limits count characters and not bytes, as in the CRD schema.
func TestValidateLengths(t *testing.T) {
	p := &WampProcedure{}
	p.Name, p.Spec.ClusterRef.Name, p.Spec.Realm = "p", "demo", "realm1"
	p.Default()
	p.Spec.URI = strings.Repeat("ü", MaxURILength)
	if err := p.Validate(); err != nil {
		t.Errorf("a URI of %d characters is refused: %v", MaxURILength, err)
	}
	p.Spec.URI += "x"
	if err := p.Validate(); err == nil || !strings.Contains(err.Error(), "must have at most 255") {
		t.Errorf("a URI of %d characters: Validate = %v, want an error that names the limit", MaxURILength+1, err)
	}
}

// Default fills in the defaults of the CRD schema, and is idempotent.
func TestDefault(t *testing.T) {
	p := &WampProcedure{}
	p.Default()
	once := p.DeepCopy()
	p.Default()
	if !reflect.DeepEqual(p, once) {
		t.Error("Default is not idempotent")
	}
	if s := p.Spec; s.Match != MatchExact || s.Invoke != InvokeSingle || s.Enforcement != EnforceRequire || *s.Standbys != 1 {
		t.Errorf("spec after Default = %+v, want exact, single, Require and 1 standby", s)
	}
	zero := int32(0)
	p.Spec.Standbys = &zero
	p.Default()
	if *p.Spec.Standbys != 0 {
		t.Error("Default has overwritten an explicit standbys: 0")
	}
	r := &WampRealm{}
	r.Spec.Roles = []Role{{Name: "a", Permissions: []Permission{{URI: "com.example"}}}}
	r.Default()
	if r.Spec.Roles[0].Permissions[0].Match != PatternExact {
		t.Error("the match of a permission has no default")
	}
}
