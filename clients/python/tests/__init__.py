"""Unit tests against a scripted router. test/contract tests the package against real ones."""
