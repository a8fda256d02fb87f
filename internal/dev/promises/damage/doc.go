// Package damage tests that the commands find the damage that matters to Kafka, blame the right batch, and don't take
// anything else for damage.
package damage
