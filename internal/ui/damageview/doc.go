// Package damageview lays out the table that status, repair and recovery share: what each damaged partition loses if the
// broker starts now, and after the repair.
package damageview
