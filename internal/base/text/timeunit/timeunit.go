// Package timeunit recognises a time since 1970 that was written in another unit than Kafka's milliseconds.
//
// The answer depends on the number alone, and neither on today's date nor on that of a file, so that the same files
// always get the same result.
package timeunit

import (
	"math"
	"time"
)

// Unit is the name of a unit other than milliseconds, or "" for none.
type Unit string

// The units, as JSON has them.
const (
	Seconds      Unit = "seconds"
	Microseconds Unit = "microseconds"
	Nanoseconds  Unit = "nanoseconds"
)

// Possible returns the unit in which a number is a time between 2001 and 2128. As milliseconds, such a number is a
// day in early 1970, or more than 30,000 years ahead.
func Possible(n int64) Unit {
	switch {
	case 1e9 <= n && n < 5e9:
		return Seconds
	case 1e15 <= n && n < 5e15:
		return Microseconds
	case 1e18 <= n && n < 5e18:
		return Nanoseconds
	}
	return ""
}

// The years in which a producer may have written a record. Kafka was first released in 2011.
const firstYear, lastYear = 2011, 2059

// OfRecord returns the unit of a record's timestamp if a producer has used the wrong one. It is stricter than
// Possible, so that it ignores the numbers that tests make up, such as 1000000000, 1234567890 or the largest int32.
func OfRecord(timestamp int64) Unit {
	unit := Possible(timestamp)
	if unit == "" || timestamp == math.MaxInt32 {
		return ""
	}
	if year := unit.Time(timestamp).Year(); year < firstYear || year > lastYear {
		return ""
	}
	return unit
}

// Time returns the time that a number means in this unit, in UTC. Without a unit, it means milliseconds.
func (u Unit) Time(n int64) time.Time {
	switch u {
	case Seconds:
		return time.Unix(n, 0).UTC()
	case Microseconds:
		return time.UnixMicro(n).UTC()
	case Nanoseconds:
		return time.Unix(0, n).UTC()
	}
	return time.UnixMilli(n).UTC()
}

// Symbol returns the suffix with which the unit is typed.
func (u Unit) Symbol() string {
	return map[Unit]string{Seconds: "s", Microseconds: "us", Nanoseconds: "ns"}[u]
}

// Effect says what Kafka does with records whose timestamps are in this unit.
func (u Unit) Effect() string {
	if u == Seconds {
		return "Kafka dates the records to 1970, so retention deletes them early"
	}
	return "Kafka dates the records far into the future, so retention by time never deletes them"
}
