// Package layers holds the tests of the architecture: which package may import which, and who may write, exit, or start something.
//
// Begin with order_test.go, which takes the order of the layers from docs/dev/architecture.md. The rules about imports and calls
// only apply to packages that are linked into kafsck, and not to test helpers and generators.
package layers
