//go:build race

package backlog

// raceEnabled is true under the race detector, which makes pools drop some items.
const raceEnabled = true
