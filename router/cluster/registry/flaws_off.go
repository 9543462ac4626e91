//go:build !flaws

package registry

const flawsBuilt = false
