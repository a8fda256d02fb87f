// Package sanityview prints the findings and the summary of kafsck sanity-check.
//
// Begin with sanity.go.
package sanityview
