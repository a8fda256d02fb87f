package recordbatch

// DefaultDecompressLimit is the Decompressor.Limit that the first release applied by default.
// Without a Limit, the memory and time of a run are limited instead.
const DefaultDecompressLimit = 1 << 30
