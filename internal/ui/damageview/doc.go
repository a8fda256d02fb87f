// Package damageview lays out the table that status, repair and recovery share: how many records each damaged partition
// lacks if the broker is started, and if it is repaired first, and what else its faults do until then.
package damageview
