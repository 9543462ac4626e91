package config

import (
	"strings"
	"testing"
)

const printedList = `apiVersion: v1
items:
- apiVersion: wamp-operator.io/v1alpha1
  kind: WampProcedure
  metadata:
    creationTimestamp: "2026-01-02T03:04:05Z"
    generation: 1
    name: add
    namespace: shop
    resourceVersion: "812"
    uid: 0c0e4a52-8d3c-4a39-a3a4-3d1f1b0b6a11
  spec: {clusterRef: {name: wamp}, realm: shop, uri: com.add, invoke: first}
  status:
    callees: 1
    calleeList: [{replica: wamp-0, session: 9007199254740991, stamp: 1767323045000000}]
    conditions:
    - {lastTransitionTime: "2026-01-02T03:04:05Z", message: Ready., observedGeneration: 1, reason: Ready, status: "True", type: Ready}
- {apiVersion: apps/v1, kind: Deployment}
kind: List
metadata:
  resourceVersion: ""
`

func TestListStandsForItsItems(t *testing.T) {
	docs, err := ParseDocuments("all.yaml", []byte(printedList))
	if err != nil {
		t.Fatal(err)
	}
	if len(docs.Procedures) != 1 || len(docs.Ignored) != 1 || len(docs.RefusedByKubernetes()) > 0 {
		t.Errorf("got %+v, want one procedure and one skipped item", docs)
	}
	for content, want := range map[string]string{
		strings.Replace(printedList, "invoke:", "invok:", 1): "all.yaml:12",
		"{apiVersion: v1, kind: List}":                       "needs one field items",
		"{apiVersion: v1, kind: List, items: {}}":            "needs one field items",
		"{apiVersion: v1, kind: List, items: [1]}":           "without kind",
		"&a {apiVersion: v1, kind: List, items: [*a]}":       "a value that contains it",
		"{kind: List, items: &a [{kind: List, items: *a}]}":  "a value that contains it",
		"&a {kind: List, items: [{kind: List, <<: *a}]}":     "a value that contains it",
	} {
		_, err := ParseDocuments("all.yaml", []byte(content))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", content, err, want)
		}
	}
}
