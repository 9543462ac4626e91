package main

import (
	"context"
	"io"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/wamp-operator/wamp-operator/cmd/internal/kube"
)

func TestResultOfAJobOutlastsABrokenLog(t *testing.T) {
	const result = `{"total":true,"seconds":1,"calls":1}` + "\n"
	for name, test := range map[string]struct {
		logs  []string
		fails bool
	}{
		"a complete log":                {logs: []string{result}},
		"a truncated log is read again": {logs: []string{result[:5], result}},
		"a log without a result":        {logs: []string{"", ""}, fails: true},
	} {
		job := &batchv1.Job{Name: "bench"}
		pod := &corev1.Pod{Name: "bench-x", Labels: map[string]string{batchv1.JobNameLabel: job.Name}}
		pod.Status = corev1.PodStatus{Phase: corev1.PodSucceeded, ContainerStatuses: []corev1.ContainerStatus{{Name: benchContainer}}}
		s := &kubeSession{Source: &kube.Source{Client: fake.NewClientBuilder().WithScheme(newScheme()).WithObjects(pod).Build()}}
		s.logs = func(context.Context, string, string, *corev1.PodLogOptions) (io.ReadCloser, error) {
			text := test.logs[0]
			test.logs = test.logs[1:]
			return io.NopCloser(strings.NewReader(text)), nil
		}
		cmd := &cobra.Command{}
		cmd.Flags().String("output", "json", "")
		cmd.SetContext(t.Context())
		cmd.SetOut(io.Discard)
		if err := s.followJob(cmd, job); (err != nil) != test.fails {
			t.Errorf("%s: followJob = %v, want failure = %t", name, err, test.fails)
		}
	}
}
