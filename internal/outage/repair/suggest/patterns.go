package suggest

import "slices"

// Patterns returns a few patterns that match all of some partitions, but none of the others in avoided. Each is the shortest
// prefix that no avoided name has: to avoid t-1, "a-0" gives "a*", and "t-10" gives "t-10*". Without any to avoid, that is "*".
func Patterns(partitions, avoided []string) (patterns []string) {
	isAvoided := map[string]bool{}
	for _, name := range avoided {
		for length := range len(name) + 1 {
			isAvoided[name[:length]] = true
		}
	}
	for _, name := range partitions {
		pattern := name // if it is the beginning of an avoided name
		for length := range len(name) + 1 {
			if !isAvoided[name[:length]] {
				pattern = name[:length] + "*"
				break
			}
		}
		patterns = append(patterns, pattern)
	}
	slices.Sort(patterns)
	return slices.Compact(patterns)
}
