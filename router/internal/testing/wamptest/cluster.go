package wamptest

import (
	"fmt"
	"hash/crc32"
	"os"
	"testing"
)

// Cluster returns a cluster name that no other test has. Replicas keep dialing a lost member, and
// its port may by then belong to a parallel test. With equal names the two clusters would merge.
func Cluster(t testing.TB) string {
	return fmt.Sprintf("test-%d-%x", os.Getpid(), crc32.ChecksumIEEE([]byte(t.Name())))
}
