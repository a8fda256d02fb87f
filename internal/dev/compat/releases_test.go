package compat

// newestRelease is the one whose interface is promised.
const newestRelease = "2674debd5"

// releases have their stored files tested. All but the newest brought a format version. They are in the order of their commits.
var releases = []string{"e46bb6b", "f0e517f", "3ca243b", "96e197b0", newestRelease}
