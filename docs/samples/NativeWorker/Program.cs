using Broker.Client;
using Broker.Client.Hosting;
using Microsoft.Extensions.Hosting;
using NativeWorker;

// Copies orders from the topic "orders" to "paid". Run it with --Broker:BootstrapServers=localhost:9092.
HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
builder.Services.AddBroker(builder.Configuration.GetSection("Broker"))
    .AddSerde(Serdes.StrictJson(OrderJson.Default.Order))
    .AddProducer<string, Order>()
    .AddHandler<string, Order, Payments>(topic: "orders", group: "payments");
await builder.Build().RunAsync();
