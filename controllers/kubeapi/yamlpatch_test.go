package kubeapi

import (
	"reflect"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

func TestApplyPatchPreservesEveryValue(t *testing.T) {
	values := []any{int64(1<<63 - 1), int64(-1), 0.5, true, nil, []any{}, map[string]any{}}
	for _, text := range []string{"", "no", "null", "1e3", "0o17", "<<", " a\n\n", `"\`, "\u2028", "\ufeff", "\uffff", "😀", strings.Repeat("a  ", 100)} {
		values = append(values, text)
	}
	for r := range rune(0x100) {
		values = append(values, "a"+string(r)+"b")
	}
	for _, value := range values {
		want := map[string]any{"status": []any{value}}
		patch, err := applyPatch(&unstructured.Unstructured{Object: want})
		must.Succeed(t, err)
		body := must.Value(patch.Data(nil))
		var got map[string]any
		if err := utilyaml.Unmarshal(body, &got); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s is read as %#v (error: %v), want %#v", body, got, err, want)
		}
	}
}
