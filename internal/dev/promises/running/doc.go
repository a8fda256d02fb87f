// Package running tests the commands beside a running broker, and on archives of its files: they raise no false alarm,
// hide no error, and rescue deleted logs.
package running
