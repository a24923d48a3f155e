// Calls the management API through the library rabbit-hole, and prints the results that do not depend on the installation.
package main

import (
	"fmt"
	"net/http"
	"os"
	"time"

	rh "github.com/michaelklishin/rabbit-hole/v3"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func status(response *http.Response, err error) {
	if err != nil {
		fmt.Println(err)
		return
	}
	fmt.Println(response.Request.Method, response.Request.URL.EscapedPath(), response.StatusCode)
}

func main() {
	client := must(rh.NewClient(os.Args[1], "guest", "guest"))
	overview := must(client.Overview())
	fmt.Println(overview.RabbitMQVersion, must(client.Whoami()).Tags, must(client.ListNodes())[0].IsRunning)
	fmt.Println(must(client.GetNode(overview.Node)).MemAlarm, must(client.HealthCheckAlarms()).Status)
	fmt.Println(must(client.HealthCheckVirtualHosts()).Status, must(client.HealthCheckNodeIsQuorumCritical()).Status)
	fmt.Println(must(client.HealthCheckProtocolListener(rh.AMQP091)).Status)

	status(client.PutVhost("a/b", rh.VhostSettings{DefaultQueueType: "quorum"}))
	status(client.PutUser("app", rh.UserSettings{Password: "secret", Tags: rh.UserTags{"management"}}))
	hash := rh.Base64EncodedSaltedPasswordHashSHA512("secret")
	status(client.PutUser("hashed", rh.UserSettings{PasswordHash: hash, HashingAlgorithm: rh.HashingAlgorithmSHA512, Tags: rh.UserTags{"monitoring"}}))
	status(client.PutUserWithoutPassword("locked", rh.UserSettings{Tags: rh.UserTags{"management"}}))
	fmt.Println(must(must(rh.NewClient(os.Args[1], "hashed", "secret")).Whoami()).Name)
	fmt.Println(must(rh.NewClient(os.Args[1], "app", "wrong")).Whoami())
	status(client.UpdatePermissionsIn("a/b", "app", rh.Permissions{Configure: "^app", Write: ".*", Read: ""}))
	fmt.Println(must(client.ListPermissionsOf("app")), len(must(client.ListUsers())))

	status(client.DeclareExchange("a/b", "events", rh.ExchangeSettings{Type: "topic", Durable: true}))
	status(client.DeclareQueue("a/b", "mail", rh.QueueSettings{Durable: true}))
	status(client.DeclareQueue("a/b", "audit", rh.QueueSettings{Type: "classic", Durable: true, Arguments: map[string]any{"x-max-length": 5}}))
	status(client.DeclareQueue("a/b", "audit", rh.QueueSettings{Type: "classic", Durable: true}))
	binding := rh.BindingInfo{Source: "events", Destination: "mail", DestinationType: "queue", RoutingKey: "a.#", Arguments: map[string]any{"k": "v"}}
	status(client.DeclareBinding("a/b", binding))
	status(client.PutPolicy("a/b", "limit", rh.Policy{Pattern: "^audit$", ApplyTo: "queues", Definition: rh.PolicyDefinition{"max-length": 7}}))
	fmt.Println(must(client.ListPoliciesIn("a/b")))
	// RabbitMQ reports a queue's policy and counts after its next collection of statistics.
	time.Sleep(7 * time.Second)
	for _, queue := range must(client.ListQueuesIn("a/b")) {
		fmt.Println(queue.Name, queue.Type, queue.Status, queue.Policy, queue.Messages, queue.Consumers, queue.Arguments)
	}
	fmt.Println(must(client.GetQueue("a/b", "mail")).Type, must(client.GetExchange("a/b", "events")).Type)
	fmt.Println(must(client.GetVhost("a/b")).DefaultQueueType, len(must(client.ListVhosts())), len(must(client.ListExchangesIn("a/b"))))
	definitions := must(client.ListDefinitions())
	fmt.Println(len(*definitions.Queues), len(*definitions.Bindings), len(*definitions.Users))
	_, err := client.DeleteBinding("a/b", must(client.ListQueueBindingsBetween("a/b", "events", "mail"))[0])
	fmt.Println(err, must(client.ListQueueBindings("a/b", "mail")))

	status(client.PurgeQueue("a/b", "mail"))
	status(client.DeleteQueue("a/b", "audit", rh.QueueDeleteOptions{IfEmpty: true}))
	fmt.Println(client.GetQueue("a/b", "audit"))
	status(client.DeleteVhost("a/b"))
	// The library drops the user and the virtual host of each exported permission.
	definitions.Permissions = nil
	status(client.UploadDefinitions(definitions))
	fmt.Println(len(must(client.ListQueuesIn("a/b"))))
	status(client.DeleteVhost("a/b"))
	for _, user := range []string{"app", "hashed", "locked"} {
		status(client.DeleteUser(user))
	}
}
