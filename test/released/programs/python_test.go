package programs

import (
	"fmt"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
)

func TestPythonJobRunsInOneInstance(t *testing.T) { compareJob(t, "job.py") }

func TestPythonHandlerFinishesAfterItsRouterIsKilled(t *testing.T) {
	compare(t, scenario{release: "0.5.0", outcome: "debited credited", play: func(w *world) string {
		bank := w.start("transfer.py", "bank")
		bank.awaitReady()
		w.join("caller").Go(w.ctx, func(*client.Result, error) {}, "com.bank.transfer")
		bank.prints("debited")
		must(w.t, w.process.Kill())
		bank.prints("credited")
		return bank.output()
	}})
}

func TestPythonThreadsBoundHandlersThatMakeCalls(t *testing.T) {
	compare(t, scenario{release: "0.5.0", outcome: "balance [40]", play: func(w *world) string {
		c := w.join("caller")
		_, err := c.Register(w.ctx, "com.fees.get", answers(func(*client.Invocation) (any, error) {
			// Answer slowly, so that a second handler would have time to start if the thread limit allowed it.
			time.Sleep(20 * time.Millisecond)
			return 1, nil
		}))
		must(w.t, err)
		w.start("balance.py", "bank").awaitReady()
		var calls sync.WaitGroup
		for i := range 40 {
			calls.Go(func() {
				_, err := c.Call(w.ctx, []string{"com.bank.deposit", "com.bank.refund"}[i%2])
				if err != nil {
					w.t.Error(err)
				}
			})
		}
		calls.Wait()
		result, err := c.Call(w.ctx, "com.bank.balance")
		must(w.t, err)
		return fmt.Sprint("balance ", result.Args())
	}})
}

func TestPythonWaitsForTheThreadOfAHandlerAtExit(t *testing.T) {
	compare(t, scenario{release: "0.5.0", outcome: "exit status 0: mail sent", play: func(w *world) string {
		shop := w.start("mail.py", "shop")
		shop.awaitReady()
		_, err := w.join("caller").Call(w.ctx, "com.shop.order")
		must(w.t, err)
		must(w.t, shop.cmd.Process.Signal(syscall.SIGTERM))
		status := shop.exitStatus()
		return fmt.Sprintf("exit status %d: %s", status, shop.output())
	}})
}
