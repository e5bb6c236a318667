// Listens for OTLP over HTTP with the receiver of the OpenTelemetry Collector, and prints each request as one line of JSON.
package main

import (
	"context"
	"fmt"
	"log"
	"os"

	"go.opentelemetry.io/collector/component/componenttest"
	"go.opentelemetry.io/collector/confmap"
	"go.opentelemetry.io/collector/consumer"
	"go.opentelemetry.io/collector/pdata/ptrace"
	"go.opentelemetry.io/collector/receiver/otlpreceiver"
	"go.opentelemetry.io/collector/receiver/receivertest"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	ctx, factory := context.Background(), otlpreceiver.NewFactory()
	config := factory.CreateDefaultConfig()
	must(0, confmap.NewFromStringMap(map[string]any{"protocols::http::endpoint": os.Args[1]}).Unmarshal(config))
	print := must(consumer.NewTraces(func(_ context.Context, traces ptrace.Traces) error {
		_, err := fmt.Printf("%s\n", must((&ptrace.JSONMarshaler{}).MarshalTraces(traces)))
		return err
	}))
	receiver := must(factory.CreateTraces(ctx, receivertest.NewNopSettings(factory.Type()), config, print))
	must(0, receiver.Start(ctx, componenttest.NewNopHost()))
	fmt.Println("{}")
	select {}
}
