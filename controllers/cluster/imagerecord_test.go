package cluster

import (
	"slices"
	"strconv"
	"testing"
	"time"
)

func TestRecordKeepsTheLatestImages(t *testing.T) {
	record := imageRecord{CanaryImage: "12", Since: time.Unix(1, 0)}
	for i := range 12 {
		record = record.WithWorkingImage(strconv.Itoa(i)).WithWorkingImage(strconv.Itoa(i))
	}
	if len(record.WorkingImages) != maxWorkingImages || record.WorkingImages[0] != "2" || record.CanaryImage != "12" {
		t.Errorf("after 12 working images, the record is %+v, want the latest %d and an unchanged canary image", record, maxWorkingImages)
	}
	if record = record.WithWorkingImage("12"); record.CanaryImage != "" || !record.Since.IsZero() {
		t.Errorf("after the canary image has worked, the record is %+v, want no canary image and no start time", record)
	}
}

func TestAwaited(t *testing.T) {
	all := []trialCluster{{}, {Candidate: true}, {State: trialRunning}, {State: trialFailed}}
	for n := range all {
		others := slices.Clone(all[:n+1])
		for range 2 {
			slices.Reverse(others)
			for _, yields := range []bool{false, true} {
				got := blockingCluster(others, yields)
				free := n == 0 || n == 1 && !yields
				if (got == nil) != free || got != nil && *got != all[n] {
					t.Errorf("BlockingCluster(%+v, %t) = %+v, want nil: %t, or else %+v", others, yields, got, free, all[n])
				}
			}
		}
	}
}
