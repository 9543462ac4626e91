// Package docs holds the tests that keep the documentation true.
package docs
