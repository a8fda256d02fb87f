package cmd

import "github.com/kafsck/kafsck/internal/store"

// These serve the commands that don't use the frame.
const (
	formatHTML           = "html"
	defaultIndexInterval = store.DefaultIndexInterval
	defaultMaxIndexSize  = store.DefaultMaxIndexSize
)
