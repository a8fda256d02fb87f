package topics

import "unicode/utf16"

// CoordinatorHash returns the hash by which Kafka assigns a key to a coordinator: Utils.abs of Java's String.hashCode.
func CoordinatorHash(s string) int32 {
	var h int32
	for _, unit := range utf16.Encode([]rune(s)) {
		h = 31*h + int32(unit)
	}
	if h < 0 {
		h = -h
	}
	return max(h, 0) // math.MinInt32 stays negative when negated, and Kafka maps it to 0
}
