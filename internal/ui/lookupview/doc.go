// Package lookupview prints the result of kafsck lookup: the steps of a search, and its answer.
package lookupview
