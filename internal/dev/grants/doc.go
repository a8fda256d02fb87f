// Package grants has the ways in which a broker gets access to its files, for tests that run as
// root on Linux. The kernel decides whether the broker can use a file.
package grants
