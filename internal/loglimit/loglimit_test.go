package loglimit

import (
	"log/slog"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestLimit(t *testing.T) {
	var l Limit
	now := time.Now()
	for i := range 3 * PerSecond {
		if ok, leftOut := l.take(now); ok != (i < PerSecond) || leftOut != 0 {
			t.Fatalf("line %d: take() = %v, %d, want %v, 0", i, ok, leftOut, i < PerSecond)
		}
	}
	for _, want := range []int{2 * PerSecond, 0} {
		if ok, leftOut := l.take(now.Add(time.Second)); !ok || leftOut != want {
			t.Errorf("a second later: take() = %v, %d, want true, %d", ok, leftOut, want)
		}
	}
}

func TestLogCountsTheLinesThatItLeavesOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l Limit
		var out strings.Builder
		log := slog.New(slog.NewTextHandler(&out, nil))
		for range PerSecond + 3 {
			l.Warn(log, "refused", "realm", "shop")
		}
		if strings.Count(out.String(), "level=WARN msg=refused realm=shop leftOut=0\n") != PerSecond {
			t.Errorf("want PerSecond warnings in the first second, got:\n%s", &out)
		}
		l.Log(log, slog.LevelInfo, "refused", func() []any {
			t.Error("the attributes of a line that is left out are computed")
			return nil
		})
		time.Sleep(time.Second)
		for range 2 {
			l.Log(log, slog.LevelInfo, "refused", func() []any { return []any{"realm", "shop"} })
		}
		if !strings.Contains(out.String(), "INFO msg=refused realm=shop leftOut=4\n") || !strings.HasSuffix(out.String(), "realm=shop\n") {
			t.Errorf("want leftOut=4 only on the first line of the next second, got:\n%s", &out)
		}
	})
}

func TestOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var o Once
		if !o.First("ignored", "a") || o.First("ignored", "a") || !o.First("refused", "a") {
			t.Error("a line is not logged exactly once for each message and name")
		}
		logged := 0
		for i := range maxRemembered {
			if o.First("ignored", strconv.Itoa(i)) {
				logged++
			}
		}
		if logged != PerSecond-2 {
			t.Errorf("%d further lines in the same second, want %d", logged, PerSecond-2)
		}
		for i := PerSecond; i < 3*maxRemembered; i++ {
			time.Sleep(time.Second)
			if !o.First("ignored", strconv.Itoa(i)) || len(o.logged) > maxRemembered {
				t.Fatalf("name %d is not logged, or %d names are remembered", i, len(o.logged))
			}
		}
	})
}
