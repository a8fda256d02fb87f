package cmd

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// softMemory is the heap size above which garbage is collected more often than by default. It
// isn't a hard limit.
const softMemory = 224 << 20

// limitMemory keeps the soft limit above the memory in use, and sets it again after each
// collection. With a fixed limit, the collector would run without a pause once that is reached.
func limitMemory() {
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	inUse := int64(live[0].Value.Uint64())
	debug.SetMemoryLimit(max(softMemory, inUse+inUse/2))
	// The object has a pointer, so that it shares no allocation with others.
	runtime.AddCleanup(new(*byte), func(struct{}) { limitMemory() }, struct{}{})
}
