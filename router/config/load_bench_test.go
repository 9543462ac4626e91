package config

import (
	"fmt"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

// BenchmarkLoad loads 5,000 procedures. Every router loads the whole snapshot at each change of a resource.
func BenchmarkLoad(b *testing.B) {
	const procedure = `---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata:
  name: add%[1]d
  namespace: shop
spec:
  clusterRef:
    name: wamp
  concurrency: 4
  invoke: roundrobin
  match: exact
  realm: realm1
  uri: com.example.add%[1]d
`
	var content []byte
	for i := range 5000 {
		content = fmt.Appendf(content, procedure, i)
	}
	for _, f := range []file{{path: "snapshot", content: content, fromOperator: true}, {path: "manifests", content: content}} {
		b.Run(f.path, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				must.Value(parseDocuments([]file{f}, nil))
			}
		})
	}
}
