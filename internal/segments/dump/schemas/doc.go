// Package schemas decodes keys and values that were written with a schema.
//
// Begin with decoder.go, which decodes one key or value, and framing.go, which decides whether that has a frame.
//
// "Framed" data is Avro, Protobuf or JSON in the wire format of Confluent's Schema Registry, which names its schema.
// The schemas come from the records of the registry's topic, or from an export; no registry is asked.
// "Plain" data is Avro or Protobuf whose schema the user gives as Files. It usually has no frame.
package schemas
