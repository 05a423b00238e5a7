using System.Text;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;
using static Broker.Client.Hosting.Tests.Scenario;

namespace Broker.Client.Hosting.Tests.Guide;

[Trait("Tier", "Default")]
public sealed class HostingGuideTests
{
    [Fact]
    public async Task The_guide_runs_with_its_own_configuration()
    {
        await using Scenario test = await CreateAsync();
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        // <snippet>
        BrokerBuilder broker = builder.Services.AddBroker(builder.Configuration.GetSection("Broker"))
            .AddSerde(Serdes.StrictJson<Order>())
            .AddProducer<string, long>()
            .AddHandler<string, Order, PaymentHandler>(topic: "orders", group: "payments");
        builder.Services.AddHealthChecks().AddBroker();
        // </snippet>
        AddInCode(broker);
        string json = GuideTests.Blocks("sdk-hosting.md", "json").Single()
            .Replace("localhost:9092", test.Cluster.BootstrapServers, StringComparison.Ordinal);
        builder.Configuration.AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes(json)));
        foreach (string topic in (string[])["renewals", "refunds", "events"])
            await test.Cluster.CreateTopicAsync(topic, 1, Token);
        using IHost host = builder.Build();
        await host.StartAsync(Token);
        await UntilHealth(host, null);

        await using var orders = test.Client.CreateProducer<string, string>();
        await orders.SendAsync("orders", "a", """{"id": "a", "cents": 250}""", Token);
        await orders.SendAsync("renewals", "b", """{"id": "b", "cents": 50}""", Token);
        await orders.SendAsync("refunds", "c", """{"id": "c", "cents": -20}""", Token);
        await using var ledger = test.Client.CreateConsumer<string, long>(new() { GroupId = "check" });
        ledger.Subscribe("ledger");
        Assert.Equal(280, await ledger.ReadAsync(Token).Take(3).Select(entry => entry.Value).SumAsync(Token));
        await host.StopAsync(Token);
    }

    // <snippet>
    public sealed record Order(string Id, long Cents);

    public sealed class PaymentHandler(IBrokerProducer<string, long> ledger) : IRecordHandler<string, Order>
    {
        public Task HandleAsync(ConsumedRecord<string, Order> record, CancellationToken token) =>
            record.IsTombstone
                ? Task.CompletedTask
                : ledger.SendAsync("ledger", record.Value.Id, record.Value.Cents, token);
    }
    // </snippet>

    private static void AddInCode(BrokerBuilder broker)
    {
        // <snippet>
        broker.DeclareTopic("orders", new() { Partitions = 6 })
            .DeclareTopic("ledger")
            .DeclareQueue("emails");
        // </snippet>
        // <snippet>
        broker.AddHandler<string, Order, PaymentHandler>(topic: "renewals", group: "billing", options => options with
        {
            MaxAttempts = 10,
            ShouldRetry = error => error is not ArgumentException,
            DeadLetterTopic = "renewals-dead",
        });
        // </snippet>
        // <snippet>
        broker.AddExactlyOnceHandler<string, Order, PaymentHandler>(topic: "refunds", group: "refunding");
        // </snippet>
        // <snippet>
        broker.AddBatchHandler<string, long, LedgerWriter>(topic: "ledger", group: "archive")
            .AddHandlers<string>(topic: "events", group: "shipping", routes => routes
                .On<Order, PaymentHandler>()
                .IgnoreOthers())
            .AddSendMiddleware<TypeHeader>();
        // </snippet>
    }

    private sealed class LedgerWriter : IBatchHandler<string, long>
    {
        public Task HandleAsync(IReadOnlyList<ConsumedRecord<string, long>> records, CancellationToken token) =>
            Task.CompletedTask;
    }
}

// <snippet>
internal sealed class TypeHeader : ISendMiddleware
{
    public Task InvokeAsync<TKey, TValue>(
        ProducerRecord<TKey, TValue> record, Func<ProducerRecord<TKey, TValue>, Task> next, CancellationToken token) =>
        next(record.WithMessageType());
}
// </snippet>
