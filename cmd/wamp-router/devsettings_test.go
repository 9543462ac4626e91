package main

import (
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/config"
)

func TestDevNamesOnlyTheSettingsThatItIgnores(t *testing.T) {
	docs, err := config.ParseDocuments("cluster.yaml", []byte(`apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: demo}
spec:
  replicas: 3
  drainTimeout: 1m
  partitionPolicy: Majority
  egress: {allow: [{host: hooks.example.com}]}
  realmLimits: [{realm: shop, sessions: 10}]
  limits: {messageSize: 1Ki}
`))
	if err != nil {
		t.Fatal(err)
	}
	got := ignoredSettings(docs.Cluster)
	if want := []string{"spec.limits"}; !slices.Equal(got, want) {
		t.Errorf("ignored settings: %v, want %v", got, want)
	}
}
