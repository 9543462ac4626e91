package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/rules/succession"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

func drainCommand(p *plugin) *cobra.Command {
	var force bool
	cmd := &cobra.Command{
		Use:   "drain NAME INSTANCE",
		Short: "Stop new calls to an instance of a WampService or WampProcedure",
		Long: `Adds an entry with percent 0 at the beginning of spec.traffic. The instance finishes its calls
and gets no new ones, also after it reconnects. An active instance hands over to a standby,
even to one that lacks procedures. The command asks for --force in that case.

NAME is the name of a WampService or WampProcedure. INSTANCE is the name of an instance, or a
pattern in which * matches any text. A tool that applies the manifest may undo the change.`,
		Example: `  kubectl wamp drain billing billing-7d9f8-x2k4q
  kubectl wamp drain wampprocedure/resize 'resize-canary-*'`,
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: p.completeInstances,
		RunE: func(cmd *cobra.Command, args []string) error {
			return p.editTraffic(cmd, args[0], func(d declaration, verify verifier) (v1alpha1.Traffic, string, error) {
				return drain(d, verify, args[1], force)
			})
		},
	}
	cmd.Flags().BoolVar(&force, "force", false, "drain even if no callee matches, none would be left, or procedures would go missing")
	return cmd
}

func undrainCommand(p *plugin) *cobra.Command {
	return &cobra.Command{
		Use:               "undrain NAME INSTANCE",
		Short:             "Let a drained instance get calls again",
		Long:              `Removes the entry with percent 0 that kubectl wamp drain has added to spec.traffic.`,
		Example:           `  kubectl wamp undrain billing billing-7d9f8-x2k4q`,
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: p.completeInstances,
		RunE: func(cmd *cobra.Command, args []string) error {
			return p.editTraffic(cmd, args[0], func(d declaration, verify verifier) (v1alpha1.Traffic, string, error) {
				return undrain(d, verify, args[1])
			})
		},
	}
}

// trafficEdit returns the new spec.traffic of a WampProcedure or WampService, and the line to print once that is stored.
type trafficEdit func(declaration, verifier) (v1alpha1.Traffic, string, error)

// editTraffic applies edit to spec.traffic of the named resource. It retries on a conflict, so that no concurrent edit is
// lost.
func (p *plugin) editTraffic(cmd *cobra.Command, name string, edit trafficEdit) error {
	s, err := p.connect(p)
	if err != nil {
		return err
	}
	return retry.RetryOnConflict(retry.DefaultBackoff, func() error {
		return s.editTraffic(cmd.Context(), cmd.OutOrStdout(), name, edit)
	})
}

func (s *kubeSession) editTraffic(ctx context.Context, out io.Writer, name string, edit trafficEdit) error {
	found, err := s.declarations(ctx, name)
	if err != nil {
		return err
	}
	if len(found) > 1 {
		return fmt.Errorf("a WampService and a WampProcedure are named %[1]s: write wampservice/%[1]s or wampprocedure/%[1]s", name)
	}
	d := found[0]
	if d.procedure != nil && d.procedure.Status.Service != "" {
		return fmt.Errorf("%s belongs to a WampService, which has the traffic of all its procedures: use wampservice/%s", d, d.procedure.Status.Service)
	}
	traffic, line, err := edit(d, func(check instanceCheck) error { return s.verifyInstances(ctx, d, check) })
	if err != nil {
		return err
	}
	if !slices.Equal(traffic, d.traffic()) {
		err = s.writeTraffic(ctx, d, traffic)
		if err != nil {
			return err
		}
	}
	_, err = fmt.Fprintln(out, line)
	return err
}

func (s *kubeSession) writeTraffic(ctx context.Context, d declaration, traffic v1alpha1.Traffic) error {
	if len(traffic) == 0 {
		traffic = nil // null removes the field
	}
	patch, err := json.Marshal(map[string]any{
		"metadata": map[string]any{"resourceVersion": d.object().GetResourceVersion()},
		"spec":     map[string]any{"traffic": traffic},
	})
	if err != nil {
		return err
	}
	// Without strict validation, the CRD of an earlier release would silently drop spec.traffic.
	return s.Client.Patch(ctx, d.object(), client.RawPatch(types.MergePatchType, patch), client.FieldValidation("Strict"))
}

func drain(d declaration, verify verifier, pattern string, force bool) (v1alpha1.Traffic, string, error) {
	if pattern == "" {
		return nil, "", errors.New("INSTANCE is empty")
	}
	entry := v1alpha1.TrafficShare{Instances: pattern}
	// The first matching entry applies, so put the draining entry first. An existing entry for the same pattern stays behind
	// it, and applies again after undrain.
	traffic := append(v1alpha1.Traffic{entry}, without(d.traffic(), entry)...)
	if !force {
		err := verify(func(instances []v1alpha1.InstanceStatus) error { return checkDrain(d, instances, traffic, pattern) })
		if errors.Is(err, errInstancesUnknown) {
			err = fmt.Errorf("%w; use --force to drain %q without a check", err, pattern)
		}
		if err != nil {
			return nil, "", err
		}
	}
	return traffic, fmt.Sprintf("%s: drained %s. It gets no new calls as soon as the condition Programmed is True.", d, pattern), nil
}

// checkDrain returns an error if pattern matches none of the instances, or if calls would go unanswered under traffic.
func checkDrain(d declaration, instances []v1alpha1.InstanceStatus, traffic v1alpha1.Traffic, pattern string) error {
	if !matchesAny(pattern, instances) {
		return fmt.Errorf("no callee of %s has an instance name that matches %q: check its status, or use --force to drain it in advance", d, pattern)
	}
	remaining := slices.DeleteFunc(slices.Clone(instances), func(i v1alpha1.InstanceStatus) bool {
		return !view.IsAvailable(&v1alpha1.RouterCalleeState{Unreachable: i.Unreachable, Drained: drainingEntry(traffic, i.Instance, i.AuthID) != ""})
	})
	if len(remaining) == 0 {
		return fmt.Errorf("no callee of %s would be left to answer calls: start another one, or use --force", d)
	}
	if d.service == nil {
		return nil
	}
	if lost := lostProcedures(d.service, remaining); lost != "" {
		return fmt.Errorf("no remaining instance of %s would serve %s: start one that does, mark them optional in spec.procedures, or use --force", d, lost)
	}
	return nil
}

func matchesAny(pattern string, instances []v1alpha1.InstanceStatus) bool {
	return slices.ContainsFunc(instances, func(i v1alpha1.InstanceStatus) bool { return succession.MatchInstance(pattern, i.Instance, i.AuthID) })
}

// lostProcedures lists, for an error message, the procedures that a service would lose if it kept only the remaining
// instances. It returns "" if none would be lost. At least one instance must remain.
func lostProcedures(service *v1alpha1.WampService, remaining []v1alpha1.InstanceStatus) string {
	// The instance that lacks the fewest procedures takes over. If the active instance remains, it lacks none.
	best := slices.MinFunc(remaining, func(a, b v1alpha1.InstanceStatus) int { return cmp.Compare(a.Lacks, b.Lacks) })
	lost := best.LackedProcedures.URIs()
	unnamed := int(best.Lacks) - len(lost)
	if !service.Spec.Invoke.HasActiveCallee() {
		// If the instances share the calls, a procedure survives if any remaining instance serves it. The status may
		// truncate an instance's list of missing procedures, so only a complete list proves that.
		lost = slices.DeleteFunc(lost, func(uri string) bool {
			return slices.ContainsFunc(remaining, func(i v1alpha1.InstanceStatus) bool {
				lacked := i.LackedProcedures.URIs()
				return int(i.Lacks) == len(lacked) && !slices.Contains(lacked, uri)
			})
		})
	}
	switch {
	case unnamed == 0:
		return strings.Join(lost, ", ")
	case len(lost) == 0:
		return fmt.Sprintf("up to %d of its procedures", unnamed)
	}
	return fmt.Sprintf("%s and up to %d more", strings.Join(lost, ", "), unnamed)
}

func undrain(d declaration, verify verifier, pattern string) (v1alpha1.Traffic, string, error) {
	traffic := without(d.traffic(), v1alpha1.TrafficShare{Instances: pattern})
	other := drainingEntry(traffic, pattern, "")
	switch {
	case other != "" && len(traffic) == len(d.traffic()):
		return nil, "", fmt.Errorf("%s drains %s with the entry %q: undrain that pattern", d, pattern, other)
	case other != "":
		return traffic, fmt.Sprintf("%s: removed the entry for %s, but the entry %q still drains it.", d, pattern, other), nil
	case len(traffic) == len(d.traffic()):
		return traffic, fmt.Sprintf("%s: %s is not drained.", d, pattern), checkUndrained(d, verify, pattern)
	}
	return traffic, fmt.Sprintf("%s: undrained %s.", d, pattern), nil
}

// checkUndrained is for a pattern that is not drained. It returns an error if the pattern matches no instance while others
// are drained, because a mistyped name would leave the intended instance drained.
func checkUndrained(d declaration, verify verifier, pattern string) error {
	var drained []string
	for _, share := range d.traffic() {
		if share.Percent == 0 {
			drained = append(drained, share.Instances)
		}
	}
	if len(drained) == 0 {
		return nil
	}
	err := verify(func(instances []v1alpha1.InstanceStatus) error {
		if matchesAny(pattern, instances) {
			return nil
		}
		return errors.New("no callee has an instance name that matches it")
	})
	if err != nil {
		return fmt.Errorf("%s drains %q, but not %q: %w", d, drained, pattern, err)
	}
	return nil
}

// drainingEntry finds the first entry of traffic that matches an instance. It returns the entry's pattern if its percent is
// 0, and otherwise "".
func drainingEntry(traffic v1alpha1.Traffic, instance, authID string) string {
	at := slices.IndexFunc(traffic, func(share v1alpha1.TrafficShare) bool {
		return succession.MatchInstance(share.Instances, instance, authID)
	})
	if at < 0 || traffic[at].Percent != 0 {
		return ""
	}
	return traffic[at].Instances
}

func without(traffic v1alpha1.Traffic, entry v1alpha1.TrafficShare) v1alpha1.Traffic {
	return slices.DeleteFunc(slices.Clone(traffic), func(share v1alpha1.TrafficShare) bool { return share == entry })
}

func (d declaration) traffic() v1alpha1.Traffic {
	if d.service != nil {
		return d.service.Spec.Traffic
	}
	return d.procedure.Spec.Traffic.Shares()
}
