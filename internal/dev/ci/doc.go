// Package ci tests the project's own CI: the script .ci/run, and the workflows on GitHub. It runs no stage, and publishes nothing.
package ci
