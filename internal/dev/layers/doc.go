// Package layers holds the tests of the architecture: which package may import
// which, and who may write, exit, or start something.
//
//	main → cmd → rebuild → sanity → recordbatch → codecs
//	                              → indexfile
//
// The tests only check packages that are linked into kafsck, not test helpers and
// generators.
package layers
