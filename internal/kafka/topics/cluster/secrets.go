package cluster

import (
	_ "embed"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// publicConfigs has a line "RESOURCE NAME" for each config that Kafka defines, unless it is a password. It is sorted.
// TestPublicConfigsAreKafkas writes it.
//
//go:embed publicconfigs.txt
var publicConfigs string

var publicConfigLines = sync.OnceValue(func() []string {
	return strings.FieldsFunc(publicConfigs, func(r rune) bool { return r == '\n' || r == '\r' })
})

var listenerPrefix = regexp.MustCompile(`^listener\.name\.[^.]*\.`)

// mechanismConfigs are the configs of a listener that can also have the prefix of a SASL mechanism.
var mechanismConfigs = []string{
	"sasl.jaas.config", "sasl.login.callback.handler.class", "sasl.login.class", "sasl.server.callback.handler.class",
	"connections.max.reauth.ms",
}

// Sensitive reports whether the value of a config may be a secret. As in Kafka's KafkaConfig.maybeSensitive, that is true
// of passwords, and of every config that Kafka doesn't define, such as that of a plugin.
func Sensitive(r Resource, name string) bool {
	if r.Type == resourceBroker {
		return !isPublic(resourceBroker, withoutListener(name)) && !isPublic(dynamicBroker, name)
	}
	return !isPublic(r.Type, name)
}

// dynamicBroker is the resource in publicConfigs for a broker's configs that can only be set dynamically, such as the
// throttles of a reassignment. No listener can override them.
const dynamicBroker = "dynamic-broker"

func isPublic(resource, name string) bool {
	_, isListed := slices.BinarySearch(publicConfigLines(), resource+" "+name)
	return isListed
}

// withoutListener returns the config that a listener's config overrides (DynamicBrokerConfig.brokerConfigSynonyms). For
// example, listener.name.internal.plain.sasl.jaas.config overrides sasl.jaas.config.
func withoutListener(name string) string {
	prefix := listenerPrefix.FindString(name)
	if prefix == "" {
		return name
	}
	name = name[len(prefix):]
	for _, config := range mechanismConfigs {
		if strings.HasSuffix(name, config) {
			return config
		}
	}
	return name
}
