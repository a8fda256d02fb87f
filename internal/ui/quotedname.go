package ui

import "github.com/kafsck/kafsck/internal/text"

// quotedName prepares a directory that the user has named for use within a sentence. Without quotation marks, a name
// such as "kept" or "new" would read as part of that sentence.
func quotedName(path string) string { return `"` + text.Quote(path) + `"` }
