// Package interrupts tests how a command ends if it is interrupted, or if its output can't be written.
package interrupts
