// Package groupsview prints the result of kafsck groups: the committed offsets of consumers, and how to reset them.
package groupsview
