package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

func rotateCommand(p *plugin) *cobra.Command {
	var wait bool
	var timeout time.Duration
	cmd := &cobra.Command{
		Use:   "rotate-gossip-key CLUSTER",
		Short: "Replace the key that encrypts the traffic between routers",
		Long: `Requests a new gossip key from the operator with the annotation
wamp-operator.io/rotate-gossip-key. No pod is restarted, and calls are not interrupted. While
a replacement is in progress, no other one is requested.`,
		Example:           `  kubectl wamp rotate-gossip-key demo --wait`,
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: p.completeClusters,
		RunE: func(cmd *cobra.Command, args []string) error {
			s, err := p.connect(p)
			if err != nil {
				return err
			}
			out := cmd.OutOrStdout()
			name := types.NamespacedName{Namespace: s.namespace, Name: args[0]}
			request, err := s.requestKey(cmd.Context(), out, name, p.now())
			if err != nil {
				return err
			}
			if !wait {
				fmt.Fprintf(out, "The replacement is complete when status.gossipKey.rotated is %s. Use --wait to wait for it.\n", request)
				return nil
			}
			ctx, cancel := context.WithTimeout(cmd.Context(), timeout)
			defer cancel()
			return s.awaitKey(ctx, out, name, request)
		},
	}
	cmd.Flags().BoolVar(&wait, "wait", false, "wait until all routers use only the new key, and show the progress")
	cmd.Flags().DurationVar(&timeout, "timeout", 5*time.Minute, "how long to wait; the operator continues after that")
	return cmd
}

// requestKey annotates the WampCluster to request a new gossip key, unless a request is still pending. It returns the
// annotation's value, which identifies the request.
func (s *kubeSession) requestKey(ctx context.Context, out io.Writer, name types.NamespacedName, now time.Time) (string, error) {
	c, err := s.Get(ctx, name)
	if err != nil {
		return "", err
	}
	if asked := c.Annotations[v1alpha1.AnnotationRotateGossipKey]; asked != "" && asked != lastRotation(c) {
		fmt.Fprintf(out, "The gossip key of WampCluster %s is already being replaced (request %s).\n", name, asked)
		return asked, nil
	}
	request := now.UTC().Format("2006-01-02T15:04:05.000Z")
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{"annotations": map[string]string{v1alpha1.AnnotationRotateGossipKey: request}}})
	if err != nil {
		return "", err
	}
	if err := s.Client.Patch(ctx, c, client.RawPatch(types.MergePatchType, patch)); err != nil {
		return "", err
	}
	fmt.Fprintf(out, "Requested a new gossip key for WampCluster %s (request %s).\n", name, request)
	return request, nil
}

// keyPollInterval is the interval at which the WampCluster's status is polled during a gossip key rotation.
const keyPollInterval = 250 * time.Millisecond

// awaitKey waits until the operator has completed the requested key rotation. Meanwhile it prints each new message of the
// Progressing condition.
func (s *kubeSession) awaitKey(ctx context.Context, out io.Writer, name types.NamespacedName, request string) error {
	begin, progress := time.Now(), ""
	for {
		c, err := s.Get(ctx, name)
		if err != nil && ctx.Err() == nil {
			return err
		}
		if err == nil {
			if lastRotation(c) == request {
				fmt.Fprintf(out, "The gossip key was replaced after %s.\n", time.Since(begin).Round(100*time.Millisecond))
				return nil
			}
			if now := meta.FindStatusCondition(c.Status.Conditions, v1alpha1.ConditionProgressing); now != nil && now.Status == "True" && now.Message != progress {
				progress = now.Message
				fmt.Fprintln(out, progress)
			}
		}
		select {
		case <-ctx.Done():
			if progress == "" {
				progress = "the operator has not started; check with kubectl wamp version that it is running"
			}
			return fmt.Errorf("the gossip key was not replaced within %s: %s", time.Since(begin).Round(time.Second), progress)
		case <-time.After(keyPollInterval):
		}
	}
}

// lastRotation returns the ID of the last completed request for a gossip key rotation, or "".
func lastRotation(c *v1alpha1.WampCluster) string {
	if c.Status.GossipKey == nil {
		return ""
	}
	return c.Status.GossipKey.Rotated
}
