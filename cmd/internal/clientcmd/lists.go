package clientcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// maxConcurrentMetaCalls is the maximum number of meta API calls in flight at once.
const maxConcurrentMetaCalls = 64

// procedure is a result of wamp.registration.get, plus the number of callees.
type procedure struct {
	ID      uint64 `json:"id"`
	URI     string `json:"uri"`
	Match   string `json:"match"`
	Invoke  string `json:"invoke"`
	Created string `json:"created"`
	Callees int    `json:"callees"`
}

// session is a result of wamp.session.get.
type session struct {
	ID         uint64 `json:"session"`
	AuthID     string `json:"authid"`
	AuthRole   string `json:"authrole"`
	AuthMethod string `json:"authmethod"`
	Instance   string `json:"instance,omitempty"`
	Transport  any    `json:"transport,omitempty"`
}

// callMeta calls a procedure of the router's meta API, and decodes its single result into the pointer into.
func callMeta(ctx context.Context, c *client.Client, into any, procedure string, args ...any) error {
	result, err := c.Call(ctx, procedure, args...)
	if err == nil {
		err = result.Decode(into)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", procedure, err)
	}
	return nil
}

// getAll calls get for all ids concurrently. It skips registrations and sessions that no longer exist.
func getAll[T any](ids []uint64, get func(id uint64) (T, error)) ([]T, error) {
	var all []T
	var failed error
	var mu sync.Mutex
	var wait sync.WaitGroup
	todo := make(chan uint64, len(ids))
	for _, id := range ids {
		todo <- id
	}
	close(todo)
	for range min(maxConcurrentMetaCalls, len(ids)) {
		wait.Go(func() {
			for id := range todo {
				v, err := get(id)
				mu.Lock()
				if err == nil {
					all = append(all, v)
				} else if !isNotFound(err) {
					failed = err
				}
				mu.Unlock()
			}
		})
	}
	wait.Wait()
	return all, failed
}

func isNotFound(err error) bool {
	var e *client.Error
	return errors.As(err, &e) && (e.URI == wamp.ErrNoSuchRegistration || e.URI == wamp.ErrNoSuchSession)
}

// procedures returns all registrations of the realm, sorted.
func procedures(ctx context.Context, c *client.Client) ([]procedure, error) {
	var lists map[string][]uint64
	if err := callMeta(ctx, c, &lists, "wamp.registration.list"); err != nil {
		return nil, err
	}
	var ids []uint64
	for _, list := range lists {
		ids = append(ids, list...)
	}
	all, err := getAll(ids, func(id uint64) (p procedure, err error) {
		if err = callMeta(ctx, c, &p, "wamp.registration.get", id); err == nil {
			err = callMeta(ctx, c, &p.Callees, "wamp.registration.count_callees", id)
		}
		return p, err
	})
	slices.SortFunc(all, func(a, b procedure) int {
		return cmp.Or(strings.Compare(a.URI, b.URI), strings.Compare(a.Match, b.Match))
	})
	return all, err
}

// list implements a command that fetches entries from the realm, such as sessions, and prints them as a table, JSON or YAML.
type list[T any] struct {
	get  func(ctx context.Context, c *client.Client, args []string) ([]T, error)
	head []string
	row  func(c *client.Client, entry T) []string
}

// command sets cmd.RunE to fetch and print the list, adds --timeout, and returns cmd.
func (l list[T]) command(t *commandEnv, cmd *cobra.Command) *cobra.Command {
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		c, err := t.connectShortLived(cmd)
		if err != nil {
			return err
		}
		defer c.Close()
		ctx, cancel := t.withTimeout(cmd)
		defer cancel()
		all, err := l.get(ctx, c, args)
		if err != nil {
			return err
		}
		if t.output.isStructured() {
			return t.output.print(cmd.OutOrStdout(), append([]T{}, all...))
		}
		rows := make([][]string, 0, len(all))
		for _, entry := range all {
			rows = append(rows, l.row(c, entry))
		}
		return table(cmd.OutOrStdout(), l.head, rows)
	}
	t.timeoutFlag(cmd)
	return cmd
}

func proceduresCommand(t *commandEnv, name string) *cobra.Command {
	return list[procedure]{
		get: func(ctx context.Context, c *client.Client, args []string) ([]procedure, error) {
			all, err := procedures(ctx, c)
			if len(args) > 0 {
				all = slices.DeleteFunc(all, func(p procedure) bool { return !strings.Contains(p.URI, args[0]) })
			}
			return all, err
		},
		head: []string{"PROCEDURE", "MATCH", "INVOKE", "CALLEES", "REGISTERED"},
		row: func(_ *client.Client, p procedure) []string {
			return []string{p.URI, p.Match, p.Invoke, strconv.Itoa(p.Callees), formatAge(p.Created)}
		},
	}.command(t, &cobra.Command{
		Use:   "procedures [TEXT]",
		Short: "List the procedures that have a callee",
		Long: `Lists the registrations of the realm, or those whose URI contains a text. The client needs the
permission to call wamp.registration.`,
		Example: `  ` + name + ` procedures
  ` + name + ` procedures billing -o json | jq '.[] | select(.callees < 2)'`,
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: t.completeProcedures,
	})
}

// formatAge returns the rounded age of an RFC 3339 timestamp, such as "5m ago", or "" if the timestamp is invalid.
func formatAge(moment string) string {
	at, err := time.Parse(time.RFC3339, moment)
	if err != nil {
		return ""
	}
	d := max(0, time.Since(at))
	switch {
	case d < 2*time.Minute:
		return fmt.Sprintf("%.0fs ago", d.Seconds())
	case d < 2*time.Hour:
		return fmt.Sprintf("%.0fm ago", d.Minutes())
	case d < 48*time.Hour:
		return fmt.Sprintf("%.0fh ago", d.Hours())
	}
	return fmt.Sprintf("%.0fd ago", d.Hours()/24)
}

// sessions returns the sessions of the realm, sorted by authid and ID.
func sessions(ctx context.Context, c *client.Client, _ []string) ([]session, error) {
	var ids []uint64
	if err := callMeta(ctx, c, &ids, "wamp.session.list"); err != nil {
		return nil, err
	}
	all, err := getAll(ids, func(id uint64) (s session, err error) {
		return s, callMeta(ctx, c, &s, "wamp.session.get", id)
	})
	slices.SortFunc(all, func(a, b session) int { return cmp.Or(strings.Compare(a.AuthID, b.AuthID), cmp.Compare(a.ID, b.ID)) })
	return all, err
}

func sessionsCommand(t *commandEnv, name string) *cobra.Command {
	return list[session]{
		get:  sessions,
		head: []string{"SESSION", "AUTHID", "ROLE", "METHOD", "PEER", "NOTE"},
		row: func(c *client.Client, s session) []string {
			note := ""
			if s.ID == c.Session().ID {
				note = "this one"
			} else if s.Instance != "" {
				note = "instance " + s.Instance
			}
			return []string{strconv.FormatUint(s.ID, 10), s.AuthID, s.AuthRole, s.AuthMethod, s.peer(), note}
		},
	}.command(t, &cobra.Command{
		Use:   "sessions",
		Short: "List the sessions of the realm",
		Long: `Lists who is connected, on all routers of the cluster. The client needs the permission to call
wamp.session.`,
		Example: `  ` + name + ` sessions
  ` + name + ` sessions -o json | jq '.[].authid'`,
		Args: cobra.NoArgs,
	})
}

// peer returns the client's network address, or "" if the router does not report it.
func (s *session) peer() string {
	details, _ := s.Transport.(map[string]any)
	text, _ := details["peer"].(string)
	return text
}
