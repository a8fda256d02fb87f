// Package dev has the tools, the test support, and the tests that span several packages. None of it is part of the binary.
//
// Begin with fixture/fixture.go, which gives tests the captured files. Package promises tests whole commands, layers the
// architecture, and pages the manual. Package oracle runs the real Kafka. The page docs/dev/testing.md describes the
// simulations.
package dev
