// Package impact describes what the damage of a partition costs at one moment: if the broker starts now, or after the
// repair. It has only the values and their order. Package repair works them out, and package status puts them into a table.
package impact
