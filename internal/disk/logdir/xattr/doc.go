// Package xattr reads the extended attributes of files, and interprets those that
// hold POSIX access control lists. Only on Linux does a file have any.
//
// Begin with xattr.go for the attributes, and then read acl.go.
package xattr
