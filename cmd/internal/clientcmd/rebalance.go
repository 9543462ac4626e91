package clientcmd

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/internal/phrase"
)

const (
	// reconnectTimeout is how long "rebalance" waits for disconnected clients to reconnect.
	reconnectTimeout = 15 * time.Second
	// Rebalancing stops after maxRoundsWithoutProgress rounds without improvement, once those rounds have moved at least
	// maxMovesWithoutProgress clients per router. With fewer moves, all clients could have returned to full routers by chance.
	maxRoundsWithoutProgress, maxMovesWithoutProgress = 5, 20
)

// distribution is the result of wamp.session.rebalance: the number of sessions on each router, and the number of clients
// that were asked to move.
type distribution struct {
	Sessions    map[string]int `json:"sessions"`
	AskedToMove int            `json:"asked"`
}

func (d distribution) total() (n int) {
	for _, sessions := range d.Sessions {
		n += sessions
	}
	return n
}

// excess returns the total number of sessions by which routers exceed 105 % of the mean session count.
func (d distribution) excess() (n int) {
	for _, sessions := range d.Sessions {
		mean := (d.total() + len(d.Sessions) - 1) / len(d.Sessions)
		n += max(0, sessions-mean-mean/20)
	}
	return n
}

func (d distribution) String() string {
	var words []string
	for _, name := range slices.Sorted(maps.Keys(d.Sessions)) {
		words = append(words, fmt.Sprintf("%s: %d", sanitize(name), d.Sessions[name]))
	}
	return strings.Join(words, "  ")
}

func rebalanceCommand(t *commandEnv, name string) *cobra.Command {
	rate := 0
	cmd := &cobra.Command{
		Use:   "rebalance",
		Short: "Spread the clients of a realm evenly over the routers",
		Long: `Disconnects clients of the fullest routers as a rolling update does, until no router has more
than 5 % above the mean. Sessions with registrations, open calls or testaments stay. It stops
if clients do not connect again. The role needs the permission to call wamp.session.rebalance.`,
		Example:           `  ` + name + ` rebalance --rate 20`,
		Args:              cobra.NoArgs,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if rate < 1 {
				return fmt.Errorf("--rate %d: must be at least 1", rate)
			}
			c, err := t.connectShortLived(cmd)
			if err != nil {
				return err
			}
			defer c.Close()
			move := func(limit int) (s distribution, err error) {
				ctx, cancel := t.withTimeout(cmd)
				defer cancel()
				var args []any
				if limit > 0 {
					args = append(args, limit)
				}
				r, err := c.Call(ctx, "wamp.session.rebalance", args...)
				if err == nil {
					err = r.DecodeKwargs(&s)
				}
				return s, err
			}
			return rebalance(cmd.Context(), rate, move, func(s distribution) error {
				if t.output.isStructured() {
					return t.output.print(cmd.OutOrStdout(), map[string]any{"sessions": s.Sessions})
				}
				return printLine(cmd.OutOrStdout(), s.String())
			})
		},
	}
	cmd.Flags().IntVar(&rate, "rate", 50, "maximum number of clients to move each second")
	t.timeoutFlag(cmd)
	return cmd
}

// rebalance moves up to rate clients per round until the sessions are spread evenly. It needs several rounds, because a load
// balancer sends some clients back to their old router.
func rebalance(ctx context.Context, rate int, move func(limit int) (distribution, error), show func(distribution) error) error {
	now, err := move(0)
	if err != nil {
		return err
	}
	fewest := now.total() - now.total()/20 // allow for 5 % of the clients leaving for other reasons
	var before distribution
	for best, idle, moves := now.excess(), 0, 0; ; idle, moves = idle+1, moves+before.AskedToMove {
		if err := show(now); err != nil || now.excess() == 0 {
			return err
		}
		if now.excess() < best {
			best, idle, moves = now.excess(), 0, 0
		}
		if idle >= maxRoundsWithoutProgress && (before.AskedToMove == 0 || moves >= maxMovesWithoutProgress*len(now.Sessions)) {
			return fmt.Errorf("%s could not be moved: callees and busy clients stay, and others may return to the same router", phrase.Count(now.excess(), "client"))
		}
		if before, err = move(rate); err != nil {
			return err
		}
		for waited := time.Duration(0); waited == 0 || before.AskedToMove > 0 && now.total() < max(fewest, before.total()-before.AskedToMove/10); waited += time.Second {
			if waited == reconnectTimeout {
				return fmt.Errorf("stopped: %s did not connect again within %v", phrase.Count(before.total()-now.total(), "client"), reconnectTimeout)
			}
			select {
			case <-ctx.Done():
				return ctx.Err()
			case <-time.After(time.Second):
			}
			if now, err = move(0); err != nil {
				return err
			}
		}
	}
}
