package failover

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"time"
)

// never is the time of a cell that has not recovered.
const never = time.Duration(math.MaxInt64)

func formatTime(d time.Duration) string {
	if d == never {
		return "never"
	}
	return fmt.Sprintf("%.1f s", d.Seconds())
}

// table keeps the longest time of each row and policy. It may be used from any goroutine.
type table struct {
	mu      sync.Mutex
	longest map[position]time.Duration
}

type position struct{ row, policy string }

func (t *table) add(row, policy string, d time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	at := position{row, policy}
	t.longest[at] = max(t.longest[at], d)
}

// markdown returns the table, with its rows in the order of the faults. A cell that has not run is empty.
func (t *table) markdown(faults []fault) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	var rows []string
	for _, f := range faults {
		if !slices.Contains(rows, f.row) {
			rows = append(rows, f.row)
		}
	}
	var text strings.Builder
	fmt.Fprintf(&text, "| fault | `%s` |\n|---|%s\n", strings.Join(policies, "` | `"), strings.Repeat("---|", len(policies)))
	for _, row := range rows {
		fields := []string{row}
		for _, policy := range policies {
			field := ""
			if d, ok := t.longest[position{row, policy}]; ok {
				field = formatTime(d)
			}
			fields = append(fields, field)
		}
		fmt.Fprintf(&text, "| %s |\n", strings.Join(fields, " | "))
	}
	return text.String()
}
