// Package pages runs the commands that the manual, the README and the help show, and compares their output with the pages.
package pages
