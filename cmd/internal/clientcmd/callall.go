package clientcmd

import (
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/router/client"
)

// outcome is one callee's result or error in the JSON or YAML output of "call --all".
type outcome struct {
	Instance string `json:"instance"`
	Session  uint64 `json:"session"`
	// Either Result or Failure is set.
	Result  *content        `json:"result,omitempty"`
	Failure *outcomeFailure `json:"failure,omitempty"`
}

type outcomeFailure struct {
	failure
	NotExecuted bool `json:"not_executed"`
}

// callAll calls every callee of a procedure whose callees share the calls, and prints the answers sorted by instance name.
func (env *commandEnv) callAll(cmd *cobra.Command, c *client.Client, procedure string, args []any) error {
	// Use the call option Timeout, not a context deadline: the router then reports whether a worker that timed out had
	// received the call.
	answers, err := c.CallAll(cmd.Context(), procedure, append(args, client.CallOptions{Timeout: env.timeout})...)
	if err != nil {
		return err
	}
	slices.SortStableFunc(answers, func(a, b client.Outcome) int { return cmp.Compare(a.Instance, b.Instance) })
	outcomes := make([]outcome, len(answers))
	failed := uint64(0)
	for i, answer := range answers {
		outcomes[i], err = outcomeOf(answer)
		if err != nil {
			return err
		}
		if answer.Err != nil {
			failed++
		}
	}
	if err := env.showOutcomes(cmd, outcomes); err != nil {
		return err
	}
	if failed > 0 {
		return &callsFailedError{failed: failed, calls: uint64(len(outcomes))}
	}
	return nil
}

func outcomeOf(answer client.Outcome) (outcome, error) {
	o := outcome{Instance: answer.Instance, Session: answer.Session}
	if answer.Err != nil {
		o.Failure = &outcomeFailure{failureOf(answer.Err), errors.Is(answer.Err, client.ErrNotExecuted)}
		return o, nil
	}
	result, err := contentOf(&answer.Result.Message)
	o.Result = &result
	return o, err
}

func (env *commandEnv) showOutcomes(cmd *cobra.Command, outcomes []outcome) error {
	if env.output.isStructured() {
		return env.output.print(cmd.OutOrStdout(), outcomes)
	}
	rows := make([][]string, len(outcomes))
	for i, o := range outcomes {
		status, answer := o.describe()
		rows[i] = []string{o.Instance, strconv.FormatUint(o.Session, 10), status, answer}
	}
	return table(cmd.OutOrStdout(), []string{"INSTANCE", "SESSION", "STATUS", "ANSWER"}, rows)
}

// describe returns the table cells STATUS and ANSWER for a worker's outcome.
func (o *outcome) describe() (status, answer string) {
	switch {
	case o.Failure != nil && o.Failure.NotExecuted:
		return "not executed", o.Failure.Message
	case o.Failure != nil:
		return "failed", o.Failure.Message
	}
	var values []string
	for _, value := range o.Result.Args {
		values = append(values, oneLine(value))
	}
	for _, name := range slices.Sorted(maps.Keys(o.Result.Kwargs)) {
		values = append(values, name+"="+oneLine(o.Result.Kwargs[name]))
	}
	return "ok", strings.Join(values, "  ")
}

// oneLine formats a JSON value for a table cell: a string without its quotes, and anything else as compact JSON.
func oneLine(raw json.RawMessage) string {
	if raw[0] == '"' {
		return formatValue(raw)
	}
	return compact(raw)
}
