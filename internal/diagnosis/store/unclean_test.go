package store

import "testing"

func TestUncleanElectionsFollowEveryController(t *testing.T) {
	const on, off = uncleanKey + "=true", uncleanKey + "=false"
	for _, c := range []struct {
		name                   string
		topic, broker, cluster string
		controllers            []string
		want                   bool
		source                 Source
	}{
		{name: "nobody has set it", controllers: []string{""}, source: FromDefault},
		{name: "one controller of three", controllers: []string{off, on, ""}, want: true, source: FromController},
		{name: "the topic overrides a controller", topic: off, controllers: []string{on}, source: FromTopic},
		{name: "the broker does not override a controller", broker: off, controllers: []string{on}, want: true, source: FromController},
		{name: "a controller overrides the cluster's default", cluster: off, controllers: []string{on}, want: true, source: FromController},
		{name: "the broker does not hide the cluster's default", broker: off, cluster: on, controllers: []string{""}, want: true, source: FromCluster},
		{name: "a controller's own value is named before the default", cluster: on, controllers: []string{on, ""}, want: true, source: FromController},
		{name: "the broker's value counts too", broker: on, controllers: []string{off}, want: true, source: FromBroker},
	} {
		ofBroker := layers{
			{source: FromTopic, values: settings(c.topic)},
			{source: FromBroker, values: settings(c.broker), usesBrokerKeys: true},
			{source: FromCluster, values: settings(c.cluster), usesBrokerKeys: true},
		}
		var controllers layers
		for _, values := range c.controllers {
			controllers = append(controllers, layer{source: FromController, values: settings(values), usesBrokerKeys: true})
		}
		var config TopicConfig
		config.resolve(ofBroker)
		if got := uncleanElection(config.UncleanElection, ofBroker, controllers); got.Value != c.want || got.Source != c.source {
			t.Errorf("%s: got %+v", c.name, got)
		}
	}
}
