// Package docs holds the tests that check the documentation against the code.
package docs
