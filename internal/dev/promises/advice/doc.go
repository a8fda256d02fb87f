// Package advice carries out the steps that the commands print, and tests that they help.
package advice
