// Package compareview prints the result of kafsck compare, for two replicas or for sets of log dirs and digests.
package compareview
