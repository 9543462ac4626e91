package kubeapi

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	utiljson "k8s.io/apimachinery/pkg/util/json"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/rules/schemas/schematest"
)

// fixedAnswer is an API server that always sends the same JSON.
type fixedAnswer []byte

func (a fixedAnswer) RoundTrip(*http.Request) (*http.Response, error) {
	return &http.Response{Header: http.Header{"Content-Type": {"application/json"}}, Body: io.NopCloser(bytes.NewReader(a))}, nil
}

// through returns an API response about the given kind after it has passed through TolerantTransport.
func through(t *testing.T, kind string, answer []byte) []byte {
	t.Helper()
	path := "/apis/wamp-operator.io/v1alpha1/namespaces/wampclusters/" + strings.ToLower(kind) + "s"
	response, err := TolerantTransport{Next: fixedAnswer(answer)}.RoundTrip(httptest.NewRequest(http.MethodGet, path, nil))
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// Objects with extreme field values, which an older API server may have stored, can be decoded after passing through TolerantTransport.
func TestEveryExtremeDecodes(t *testing.T) {
	t.Run("WampCluster", func(t *testing.T) { testExtremes[v1alpha1.WampCluster](t, v1alpha1.KindWampCluster) })
	t.Run("WampRealm", func(t *testing.T) { testExtremes[v1alpha1.WampRealm](t, v1alpha1.KindWampRealm) })
	t.Run("WampProcedure", func(t *testing.T) { testExtremes[v1alpha1.WampProcedure](t, v1alpha1.KindWampProcedure) })
	t.Run("WampService", func(t *testing.T) { testExtremes[v1alpha1.WampService](t, v1alpha1.KindWampService) })
}

func testExtremes[T any](t *testing.T, kind string) {
	fields := schematest.StatusFields(kind)
	for _, field := range schematest.Fields(kind) {
		if strings.HasPrefix(field.String(), "spec.pod.") {
			fields = append(fields, field)
		}
	}
	plain := schematest.Document{"kind": kind, "metadata": map[string]any{"name": "a"}}
	for _, field := range fields {
		for _, value := range schematest.Extremes(field) {
			object := plain.With(field, value).JSON()
			var list struct {
				Items []T `json:"items"`
			}
			var event struct {
				Object T `json:"object"`
			}
			for _, answer := range []struct {
				text []byte
				into any
			}{
				{object, new(T)},
				{fmt.Appendf(nil, `{"items":[%s,%s]}`, plain.JSON(), object), &list},
				{fmt.Appendf(nil, `{"type":"ADDED","object":%s}`, object), &event},
			} {
				err := utiljson.Unmarshal(through(t, kind, answer.text), answer.into)
				if err != nil {
					t.Fatalf("decoding an object whose %v is %.50v: %v", field, value, err)
				}
			}
			problem := any(&event.Object).(metav1.Object).GetAnnotations()[UndecodableAnnotation]
			kept := bytes.Equal(bytes.TrimSpace(through(t, kind, object)), object)
			named := strings.HasPrefix(problem, strings.ReplaceAll(field.String(), schematest.Item, "[0]")+" is ")
			if field.Path[0] == "spec" && kept == named || len(list.Items) != 2 {
				t.Errorf("%v is %.50v: kept is %v, the problem is %q, and the list has %d items; want the value either kept or reported, and 2 items", field, value, kept, problem, len(list.Items))
			}
		}
	}
}

func TestOnlyTheUndecodableValueIsRemoved(t *testing.T) {
	const stored = `{"kind":"WampCluster","spec":{"pod":{"topologySpreadConstraints":[{"maxSkew":1},{"maxSkew":5000000000,"minDomains":2}]}},
		"status":{"replicas":5000000000,"readyReplicas":3}}`
	var got v1alpha1.WampCluster
	err := utiljson.Unmarshal(through(t, v1alpha1.KindWampCluster, []byte(stored)), &got)
	if err != nil {
		t.Fatal(err)
	}
	constraints := got.Spec.Pod.TopologySpreadConstraints
	if constraints[0].MaxSkew != 1 || *constraints[1].MinDomains != 2 || got.Status.ReadyReplicas != 3 {
		t.Errorf("decoded %+v and %+v, want maxSkew 1, minDomains 2 and readyReplicas 3 to be kept", constraints, got.Status)
	}
	if problem := got.Annotations[UndecodableAnnotation]; !strings.HasPrefix(problem, "spec.pod.topologySpreadConstraints[1].maxSkew is 5000000000") {
		t.Errorf("the problem is %q, want it to name the second maxSkew and its value", problem)
	}
}
