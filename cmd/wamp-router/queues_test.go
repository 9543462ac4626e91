package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/config"
)

func TestCheckNotesQueues(t *testing.T) {
	const document = `---
apiVersion: wamp-operator.io/v1alpha1
kind: %s
metadata: {name: pay}
spec: {clusterRef: {name: wamp}, realm: realm1, invoke: roundrobin, %s}
`
	procedure := func(fields string) string {
		return fmt.Sprintf(document, "WampProcedure", "uri: com.example.pay, "+fields)
	}
	service := func(fields, entry string) string {
		return fmt.Sprintf(document, "WampService", "procedures: [{uri: com.example., match: prefix}, {uri: com.example.slow, "+entry+"}], "+fields)
	}
	for _, test := range []struct{ documents, want string }{
		{procedure("concurrency: 1, timeout: 5s"), noteQueueMissing},
		{procedure("concurrency: 1, timeout: 5s, queue: {}"), ""},
		{procedure("concurrency: 1"), ""},
		{procedure("timeout: 5s"), ""},
		{procedure("queue: {timeout: 1s}"), noteQueueUnused},
		{service("instanceConcurrency: 1, timeout: 5s", ""), noteQueueMissing},
		{service("timeout: 5s", "concurrency: 1"), noteQueueMissing},
		{service("timeout: 5s, queue: {}", "concurrency: 1"), ""},
		{service("queue: {}", ""), noteQueueUnused},
		{service("instanceConcurrency: 1, queue: {}", "exempt: true"), ""},
		{service("instanceConcurrency: 1", "exempt: true, queue: {}"), noteQueueUnused},
		{service("concurrency: 1", "") + procedure("timeout: 5s"), noteQueueMissing},
		{service("concurrency: 1", "") + procedure("queue: {}"), ""},
	} {
		var out strings.Builder
		err := run(t.Context(), &out, "check", "--strict", "-f", file(t, "pay.yaml", realm+test.documents))
		got := ""
		for _, note := range []string{noteQueueMissing, noteQueueUnused} {
			got += strings.Repeat(note, strings.Count(out.String(), note))
		}
		if err != nil || got != test.want {
			t.Errorf("%s%v\n%swant the note %q", test.documents, err, &out, test.want)
		}
	}
}

func TestShippedPoolsGetNoQueueNote(t *testing.T) {
	for _, path := range []string{"config/samples", "examples/shop/wamp.yaml", "examples/production.yaml"} {
		docs, err := config.LoadDocuments([]string{"../../" + path})
		if err != nil {
			t.Fatal(err)
		}
		if notes := queueNotes(docs); len(notes) > 0 {
			t.Errorf("%s has the notes %q, want none", path, notes)
		}
	}
}
