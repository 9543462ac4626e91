package contract

import (
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// The shop's job queues one mail for each event, although its instances are stopped and killed while events arrive.
func TestShopMailsEachOrderOnce(t *testing.T) {
	t.Parallel()
	_, env := python(t, *pythonOldest)
	f := newFixture(t)
	f.start(setup{routers: 3, shop: true})
	ledger := filepath.Join(f.dir, "ledger.db")
	launch := func(router int) *process {
		name := "orders-" + strconv.Itoa(router)
		settings := slices.Concat(env, f.settings(name), []string{addressEnv(f.address(router)), "LEDGER=" + ledger})
		p := startProcess(t, name, []string{*pythonOldest, "-B", shopSource + "/orders/orders.py"}, settings...)
		testwait.Poll(t, patience, pollInterval, name+" to be ready", func() bool { return strings.Contains(p.log(), "ready (") })
		return p
	}
	query := func(sql string) []string {
		const program = "import sqlite3, sys; print(*(row[0] for row in sqlite3.connect(sys.argv[1]).execute(sys.argv[2])))"
		return strings.Fields(run(t, ".", *pythonOldest, "-c", program, ledger, sql))
	}
	peer := f.peer(2)
	var placed []string
	place := func() {
		for range 50 {
			id := strconv.Itoa(len(placed))
			must.Succeed(t, peer.Publish(t.Context(), "com.shop.news.placed", id, "lamp", client.PublishOptions{Acknowledge: true}))
			placed = append(placed, id)
		}
	}

	active := launch(0)
	testwait.Poll(t, patience, pollInterval, "the first position", func() bool { return len(query("SELECT position FROM positions")) > 0 })
	for i, signal := range []syscall.Signal{syscall.SIGTERM, syscall.SIGKILL} {
		standby := launch(i + 1)
		place()
		active.signal(signal)
		place()
		var mails []string
		testwait.Poll(t, patience, pollInterval, "the last mail", func() bool {
			mails = query("SELECT order_id FROM mails ORDER BY rowid")
			return slices.Contains(mails, placed[len(placed)-1])
		})
		if !slices.Equal(mails, placed) {
			t.Fatalf("after the signal %q, the mails for %d orders are %v, want one for each order, in order", signal, len(placed), mails)
		}
		active = standby
	}
}
