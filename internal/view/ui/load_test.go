package ui

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// staticCluster is a Source with three routers that report the same procedures.
type staticCluster struct{ line []byte }

func (staticCluster) CommandLine(string) []string { return nil }

func (l staticCluster) Look(context.Context) (*Cluster, error) {
	out := &Cluster{Name: "shop", Replicas: 3}
	for i := range 3 {
		out.Routers = append(out.Routers, Router{Name: fmt.Sprintf("shop-%d", i), ID: "1", Get: func(ctx context.Context, path string) (*http.Response, error) {
			if !strings.HasPrefix(path, "/v1/state") {
				return &http.Response{StatusCode: http.StatusNotFound, Body: http.NoBody}, nil
			}
			rest, end := io.Pipe()
			context.AfterFunc(ctx, func() { _ = end.CloseWithError(ctx.Err()) })
			return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(io.MultiReader(bytes.NewReader(l.line), rest))}, nil
		}})
	}
	return out, nil
}

// BenchmarkFirstList measures the time until a new page has all procedures, with three callees each.
func BenchmarkFirstList(b *testing.B) {
	for _, all := range []int{1500, 15000} {
		state := v1alpha1.RouterState{Complete: true, Router: &v1alpha1.RouterReplicaState{Replica: "shop-0", Ready: true}}
		for i := range all {
			p := v1alpha1.RouterProcedureState{
				Realm: "shop", Match: v1alpha1.MatchExact, URI: fmt.Sprintf("com.shop.article-%05d", i),
				Invoke: v1alpha1.InvokeRoundRobin, Registration: uint64(i) << 38,
			}
			for j := range uint64(3) {
				p.Callees = append(p.Callees, v1alpha1.RouterCalleeState{Stamp: 1766284800000000 + j, Replica: fmt.Sprintf("shop-%d", j), Session: 4711471147114711 + j})
			}
			state.Procedures = append(state.Procedures, p)
		}
		line, err := json.Marshal(state)
		if err != nil {
			b.Fatal(err)
		}
		b.Run(fmt.Sprint(all), func(b *testing.B) {
			for b.Loop() {
				text := firstMessage(b, staticCluster{line}, all)
				b.ReportMetric(float64(len(text))/1e6, "MB")
			}
		})
	}
}

// firstMessage opens a page, and returns the first message for it that lists all procedures.
func firstMessage(b *testing.B, source Source, all int) []byte {
	h, p := newHub(source), newPage("1")
	defer h.close()
	h.addPage(p)
	for {
		<-p.woken
		m := h.nextMessage(p)
		if m == nil || !m.All {
			continue
		}
		text, err := json.Marshal(m)
		if err != nil || len(m.Procedures) != all {
			b.Fatalf("the message has %d procedures and the error %v, want %d", len(m.Procedures), err, all)
		}
		return text
	}
}
