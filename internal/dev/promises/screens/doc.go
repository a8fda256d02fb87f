// Package screens tests that every command fits its answer on one screen, begins with the worst fault, and describes a
// fault as the other commands do.
package screens
