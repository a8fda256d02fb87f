package xattr

// Set is the extended attributes of a file, by name.
type Set map[string][]byte

// The attributes that hold ACLs.
const (
	// AccessACL decides who may use the file.
	AccessACL = "system.posix_acl_access"
	// DefaultACL is the ACL that new files in a directory inherit.
	DefaultACL = "system.posix_acl_default"
)
