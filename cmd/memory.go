package cmd

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// softMemory is the heap size above which garbage is collected more often than by default. It
// isn't a hard limit.
const softMemory = 224 << 20

// limitMemory sets Go's soft memory limit to softMemory, or to 1.5 times the live heap if that is more. It repeats
// this after each garbage collection, because the collector would run constantly once the live heap had reached a
// fixed limit.
func limitMemory() {
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	inUse := int64(live[0].Value.Uint64())
	debug.SetMemoryLimit(max(softMemory, inUse+inUse/2))
	// Nothing refers to this object, so the next collection frees it and calls limitMemory again. It contains a
	// pointer because Go packs tiny pointer-free objects together, and a live neighbour would delay the cleanup.
	runtime.AddCleanup(new(*byte), func(struct{}) { limitMemory() }, struct{}{})
}
