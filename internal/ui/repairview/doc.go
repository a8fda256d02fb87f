// Package repairview prints the result of kafsck repair: a plan and its questions, or what was applied or undone.
package repairview
