package ui

import "github.com/kafsck/kafsck/internal/text"

// inQuotes prepares a name or other text of the user for use within a sentence. Without quotation marks, a directory
// such as "kept" or "new" would read as part of that sentence.
func inQuotes(s string) string { return `"` + text.Quote(s) + `"` }
