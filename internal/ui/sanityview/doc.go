// Package sanityview prints the findings and the summary of kafsck sanity-check.
package sanityview
