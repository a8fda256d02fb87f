// Package reportview prints the result of kafsck report: what the written bundle contains.
package reportview
