// The client with franz-go. suite.py describes its variables and its output.
package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

const topic = "payloads"

func connect(mechanism, variant string) (*kgo.Client, error) {
	password, authority := os.Getenv("PASSWORD"), os.Getenv("CA")
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	switch variant {
	case "wrong":
		password += "x"
	case "untrusted":
		authority = os.Getenv("OTHER_CA")
	case "tls-1.2":
		config.MaxVersion = tls.VersionTLS12
	}
	pem, err := os.ReadFile(authority)
	if err != nil {
		return nil, err
	}
	config.RootCAs.AppendCertsFromPEM(pem)
	mechanisms := map[string]sasl.Mechanism{
		"PLAIN":         plain.Auth{User: "billing", Pass: password}.AsMechanism(),
		"SCRAM-SHA-256": scram.Auth{User: "billing", Pass: password}.AsSha256Mechanism(),
		"SCRAM-SHA-512": scram.Auth{User: "billing", Pass: password}.AsSha512Mechanism(),
	}
	return kgo.NewClient(
		kgo.SeedBrokers(strings.Split(os.Getenv("BOOTSTRAP"), ",")...),
		kgo.DialTLSConfig(config),
		kgo.SASL(mechanisms[mechanism]),
		kgo.ProducerBatchCompression(kgo.NoCompression()),
	)
}

func roundTrip(mechanism, variant string) error {
	ctx := context.Background()
	client, err := connect(mechanism, variant)
	if err != nil {
		return err
	}
	defer client.Close()
	if err := client.Ping(ctx); err != nil {
		return err
	}
	var records, read []*kgo.Record
	for index := range number("RECORDS") {
		value := fmt.Appendf(nil, "%-100000s", fmt.Sprint(mechanism, " ", variant, " ", index))
		records = append(records, &kgo.Record{Topic: topic, Value: value})
	}
	if err := client.ProduceSync(ctx, records...).FirstErr(); err != nil {
		return err
	}
	client.AddConsumePartitions(map[string]map[int32]kgo.Offset{topic: {0: kgo.NewOffset().At(records[0].Offset)}})
	for len(read) < len(records) {
		read = append(read, client.PollFetches(ctx).Records()...)
	}
	for index, record := range records {
		if !bytes.Equal(record.Value, read[index].Value) {
			return errors.New("other records were read")
		}
	}
	return nil
}

func number(variable string) int {
	value, err := strconv.Atoi(os.Getenv(variable))
	if err != nil {
		panic(err)
	}
	return value
}

func main() {
	for _, name := range strings.Fields(os.Getenv("CASES")) {
		mechanism, variant, _ := strings.Cut(name, "/")
		if err := roundTrip(mechanism, variant); err != nil {
			fmt.Printf("%s: %v\n", name, err)
		} else {
			fmt.Printf("%s: ok\n", name)
		}
	}
	time.Sleep(time.Duration(number("STAY")) * time.Second)
}
