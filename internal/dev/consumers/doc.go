// Package consumers tests that status knows whatever another command finds that would harm
// consumers after startup, and that following its advice removes the harm. It has only tests.
package consumers
