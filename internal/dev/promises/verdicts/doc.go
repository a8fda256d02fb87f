// Package verdicts tests that all commands give the same verdict and exit code for the same files.
package verdicts
