package failover_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

var fiveProcedures = []string{"svc.p0", "svc.p1", "svc.p2", "svc.p3", "svc.p4"}

// keepRegistering repeats REGISTER for each procedure, as the client packages do after a refusal or a revocation.
func (i *instance) keepRegistering(pause time.Duration, uris ...string) {
	for _, uri := range uris {
		go func() {
			for {
				_ = i.tryRegister(uri) // REGISTER fails while any session has the procedure.
				select {
				case <-time.After(pause):
				case <-i.f.t.Context().Done():
					return
				}
			}
		}()
	}
}

// With invoke single, a complete instance replaces an instance that has only some of the procedures. The partial instance repeats
// REGISTER more often, and must not get its procedures back.
func TestWithInvokeSingleAnInstanceWithAllProceduresReplacesOneWithSome(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for part := 2; part < len(fiveProcedures); part++ {
		t.Run(fmt.Sprint(part, " of 5"), func(t *testing.T) {
			withFenced(t, "single", majorityOfThree+routertest.Service("svc", "invoke: single"), func(_ *testing.T, f *fenced) {
				partial := f.start(0, "partial", fiveProcedures[:part]...)
				old := partial.runJob("svc.p0", 0)
				partial.keepRegistering(300*time.Millisecond, fiveProcedures[:part]...)
				time.Sleep(2 * time.Second)
				complete := f.start(1, "complete", "other.p")
				complete.keepRegistering(2*time.Second, fiveProcedures...)
				job := complete.runJob("svc.p0", 0)
				time.Sleep(8 * time.Second)
				term := f.expectServedBy("complete", fiveProcedures...)
				old.expectLeaseNeverLost()
				time.Sleep(20 * time.Second)
				job.expectTerm(term)
			})
		})
	}
}

func TestAfterAChangeToInvokeSingleAnInstanceWithAllProceduresReplacesOneWithOnlySome(t *testing.T) {
	withFenced(t, "first", routertest.Service("svc", "invoke: first"), func(_ *testing.T, f *fenced) {
		f.start(0, "stray", "svc.p0")
		f.declareInTurn(routertest.Service("svc", "invoke: single"), 0, 1, 2)
		f.start(1, "complete", "other.p").keepRegistering(time.Second, fiveProcedures...)
		time.Sleep(8 * time.Second)
		f.expectServedBy("complete", fiveProcedures...)
	})
}

// An edit to invoke single keeps a complete standby registered beside a stray callee. The stray callee has only an optional
// procedure, which does not count when routers compare instances.
func TestStandbyCanTakeOverAfterAChangeToInvokeSingleDespiteACalleeOfAnOptionalProcedure(t *testing.T) {
	const procedures = svcPrefixEntry + ", {uri: svc.extra, optional: true}"
	withFenced(t, "first", serviceWith("svc", procedures, "invoke: first"), func(_ *testing.T, f *fenced) {
		active := f.start(0, "a")
		f.start(1, "b")
		f.start(1, "stray", "svc.extra")
		f.declareInTurn(serviceWith("svc", procedures, "invoke: single"), 0, 1, 2)
		time.Sleep(3 * time.Second)
		active.register("svc.extra")
		time.Sleep(5 * time.Second)
		f.expectServedBy("a", "svc.a", "svc.extra")
		f.hostOf("a").Pause()
		time.Sleep(15 * time.Second)
		f.expectServedBy("b", "svc.a", "svc.b")
	})
}

// With invoke single, an instance that does not repeat a refused REGISTER does not replace the active instance. It would serve two
// procedures instead of three.
func TestWithInvokeSingleAnInstanceThatDoesNotRetryARefusedRegisterDoesNotTakeOver(t *testing.T) {
	withFenced(t, "single", majorityOfThree+routertest.Service("svc", "invoke: single"), func(_ *testing.T, f *fenced) {
		job := f.start(0, "partial", fiveProcedures[:3]...).runJob("svc.p0", 0)
		time.Sleep(2 * time.Second)
		term := f.expectServedBy("partial", fiveProcedures[:3]...)
		once := f.start(1, "once", "other.p")
		for _, uri := range fiveProcedures {
			_ = once.tryRegister(uri) // The first three procedures are refused, because the other instance has them.
		}
		time.Sleep(5 * time.Second)
		job.expectTerm(term)
		f.expectServedBy("partial", fiveProcedures[:3]...)
	})
}

// With invoke single, a second instance takes no optional procedure that the first has yet to register. Otherwise the first
// instance's REGISTER would be refused, and calls of that procedure would not reach the active instance.
func TestWithInvokeSingleASecondInstanceCannotTakeOptionalProceduresFromTheFirst(t *testing.T) {
	const procedures = svcPrefixEntry + ", {uri: svc.plugin., match: prefix, optional: true}"
	withFenced(t, "single", serviceWith("svc", procedures, "invoke: single"), func(_ *testing.T, f *fenced) {
		first := f.start(0, "first", "svc.a")
		f.start(1, "second", "other.p").keepRegistering(time.Minute, "svc.plugin.p5")
		for i := range 6 {
			time.Sleep(400 * time.Millisecond)
			first.register(fmt.Sprint("svc.plugin.p", i))
		}
		f.expectServedBy("first", "svc.a", "svc.plugin.p5")
	})
}
