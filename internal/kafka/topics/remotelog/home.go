package remotelog

import (
	"encoding/binary"
	"math"
)

// Home returns the partition of __remote_log_metadata that has the records about a partition
// (RemoteLogMetadataTopicPartitioner). count is the number of partitions of that topic.
func Home(key Key, count int32) int32 {
	high := binary.BigEndian.Uint64(key.TopicID[:8])
	low := binary.BigEndian.Uint64(key.TopicID[8:])
	// This is Java's Objects.hash(low, high, partition).
	hash := uint32(1)
	for _, part := range []uint32{foldLong(low), foldLong(high), uint32(key.Partition)} {
		hash = 31*hash + part
	}
	return int32(murmur2(hash)&math.MaxInt32) % count
}

// foldLong is Java's Long.hashCode.
func foldLong(n uint64) uint32 { return uint32(n ^ n>>32) }

// murmur2 is the hash function of Kafka's partitioners, for the four big-endian bytes of n.
func murmur2(n uint32) uint32 {
	const (
		seed       = 0x9747b28c
		multiplier = 0x5bd1e995
		length     = 4
	)
	word := binary.LittleEndian.Uint32(binary.BigEndian.AppendUint32(nil, n))
	word *= multiplier
	word ^= word >> 24
	word *= multiplier

	hash := uint32(seed ^ length)
	hash *= multiplier
	hash ^= word
	hash ^= hash >> 13
	hash *= multiplier
	return hash ^ hash>>15
}
