// Package indexes tests that an index is blamed for what it does to consumers, and that the advised rebuild cures that.
package indexes
