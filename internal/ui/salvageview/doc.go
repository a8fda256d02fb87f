// Package salvageview prints the result of kafsck salvage: which records were saved, and which are missing.
package salvageview
