package main

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/internal/view/ui"
)

func TestPageNamesDocumentsThatDiffer(t *testing.T) {
	var addresses []string
	for name, hash := range map[string]string{"r0": "new", "r1": "old", "r2": "new"} {
		state := &v1alpha1.RouterState{Router: &v1alpha1.RouterReplicaState{Replica: name}}
		state.Router.Documents.Hash = hash
		port := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _ = json.NewEncoder(w).Encode(state) }))
		t.Cleanup(port.Close)
		addresses = append(addresses, port.URL)
	}
	all, err := routers.NewStandalone(addresses, "")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(all.Close)
	cluster, err := (&webUISource{routers: all}).Look(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	want := []ui.Problem{{
		Title: "The routers serve different documents", Text: "One version is at r0, r2, another at r1. Copy the same files to all of them.",
	}}
	if !slices.Equal(cluster.Problems, want) {
		t.Errorf("problems = %v, want %v", cluster.Problems, want)
	}
}
