// Package pattern matches the regular expressions of a search quickly.
//
// Begin with pattern.go, where [Compile] chooses how a pattern is matched.
//
// Go's regexp only skips ahead to a literal at the very start of a pattern, so (?i)timeout or \b4711\b take tens of
// nanoseconds for each byte. This package first looks for the literals that every match must contain, and lets regexp
// decide about the few texts that have them. The result is always that of regexp.
//
// # Terms
//
// A "literal" is a fixed string of bytes. A "choice" is a set of literals, and a text "has" the choice if it contains
// at least one of them. For example, every match of (Timeout|Refused) after \d+ ms has the two choices
// {"Timeout after ", "Refused after "} and {" ms"}.
//
// If any part of a pattern ignores case, all bytes are compared with their caseBit set. That also confuses some other
// characters, such as @ and `, which only lets more texts through to regexp.
package pattern
