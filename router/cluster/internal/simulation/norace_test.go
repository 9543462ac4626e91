//go:build !race

package simulation

const simDefaultSeeds = 30
