using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Text;
using System.Text.Json;
using Broker.Client.Tests;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;
using static Broker.Client.Hosting.Tests.Scenario;

namespace Broker.Client.Hosting.Tests;

public sealed class MessageTypesTests
{
    [Fact]
    public void The_type_header_keeps_the_form_that_older_consumers_expect()
    {
        Assert.Equal("Rush Rush;Order", HeadersOf(Of<Order>(new Rush(1, 2)).WithMessageType()));
        Assert.Equal("Rush Rush", HeadersOf(Of<object>(new Rush(1, 2)).WithMessageType()));
        Assert.Equal("Box`1 Box`1(Box`1[](Order))", HeadersOf(Of<Box<Box<Order>[]>>(null).WithMessageType()));
    }

    [Fact]
    public void A_given_name_stays_unless_it_was_copied_from_another_class()
    {
        var named = Of(new Refund(1)).WithMessageType("refund.v1");
        var order = Of(new Order(1));
        var fromOlder = order with { Headers = [new(new string(MessageTypes.Header), [.. "Refund"u8])] };

        Assert.Equal("refund.v1 Refund", HeadersOf(named.WithMessageType()));
        Assert.Equal("refund.v2 Refund", HeadersOf(named.WithMessageType("refund.v2")));
        Assert.Equal("order.v1 Order", HeadersOf(Bare(order, "order.v1").WithMessageType()));
        Assert.Equal("Order Order", HeadersOf((order with { Headers = named.Headers }).WithMessageType()));
        Assert.Equal("Order Order", HeadersOf(fromOlder.WithMessageType()));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "Default")]
    public async Task Each_type_reaches_its_own_handler_and_skipped_ones_are_reported(bool handlesAll)
    {
        await using Scenario test = await CreateAsync();
        ConcurrentQueue<string> handled = [];
        ConcurrentQueue<object?> skipped = [];
        using MeterListener meters = ListenToSkipped(skipped);
        LogLines log = new();
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(handled).AddBroker(test.Cluster.ClientOptions with { LoggerFactory = log })
            .AddSerde(Serdes.StrictJson<Order>()).AddSerde(Serdes.StrictJson<Rush>())
            .AddSerde(Serdes.StrictJson<Box<Order>>()).AddSerde(Serdes.StrictJson<Box<Refund>>())
            .AddHandlers<string>("in", "workers", Route, o => Quick(o) with { DeadLetterTopic = "dead" });
        await SendAsync(Of<Order>(new Rush(1, 2)).WithMessageType());
        await SendAsync(Of(new Box<Refund>(new(2))).WithMessageType());
        await SendAsync(Of(new Box<Refund>(new(2))).WithMessageType());
        await SendAsync(Of(new Box<Order>(new(3))).WithMessageType());
        await SendAsync(Bare(Of(new Box<Order>(new(3))), "Box`1"));
        await SendAsync(Of(new Box<object>(new Order(3))).WithMessageType());
        await SendAsync(Of(new Order(4)).WithMessageType("order.v2"));

        await test.StartHostAsync(builder);
        await test.UntilCommitted(7);

        (string refund, string order) = ($"{new Box<Refund>(new(2))}", $"{new Box<Order>(new(3))}");
        string[] expected =
            handlesAll ? [$"{new Rush(1, 2)}", refund, refund, order] : [$"{new Order(1)}", order, order, order];
        Assert.Equal(expected, handled);
        Assert.Equal(handlesAll ? 2 : 0, (await test.DeadLettersAsync()).Count);
        Assert.Equal(handlesAll ? 0 : 1, log.Containing("skipping type 'Box`1(Refund)'").Length);
        Assert.Equal(handlesAll ? 0 : 2, skipped.Count(type => type is "Box`1(Refund)"));

        void Route(HandlerRoutes<string> routes)
        {
            routes.On<Order, Print<Order>>().On<Box<Order>, Print<Box<Order>>>().IgnoreOthers();
            if (handlesAll)
                routes.On<Rush, Print<Rush>>().On<Box<Refund>, Print<Box<Refund>>>();
        }

        async Task SendAsync<T>(ProducerRecord<string, T> record)
        {
            await using var producer = test.Client.CreateProducer<string, T>(values: Serdes.StrictJson<T>());
            await producer.SendAsync(record, Token);
        }
    }

    [Fact]
    [Trait("Tier", "Default")]
    public async Task An_untyped_envelope_handler_gets_typed_envelopes()
    {
        await using Scenario test = await CreateAsync();
        ConcurrentQueue<string> handled = [];
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(handled).AddBroker(test.Cluster.ClientOptions)
            .AddSerde(Serdes.Json<Box<JsonElement>>())
            .AddHandlers<string>(
                "in", "workers", all => all.On<Box<JsonElement>, Print<Box<JsonElement>>>().IgnoreOthers(), Quick);
        await using var producer = test.Client.CreateProducer<string, Box<Order>>(values: Serdes.Json<Box<Order>>());
        await producer.SendAsync(Of(new Box<Order>(new(3))).WithMessageType(), Token);

        await test.StartHostAsync(builder);
        await test.UntilCommitted(1);

        Assert.Equal("""Box { Data = {"id":3} }""", Assert.Single(handled));
    }

    private static MeterListener ListenToSkipped(ConcurrentQueue<object?> types)
    {
        MeterListener meters = new();
        meters.SetMeasurementEventCallback<long>((_, _, tags, _) => types.Enqueue(tags[^1].Value));
        meters.EnableMeasurementEvents(Hosting.Processing.HandlerTelemetry.Skipped);
        return meters;
    }

    private static ProducerRecord<string, T> Of<T>(T? value) => new("in", "k", value);

    /// <summary>As 1.1.0 marks a record.</summary>
    private static ProducerRecord<string, T> Bare<T>(ProducerRecord<string, T> record, string type) =>
        record with { Headers = [new("message-type", Encoding.UTF8.GetBytes(type))] };

    private static string HeadersOf<T>(ProducerRecord<string, T> record) =>
        string.Join(' ', record.Headers!.Select(header => Encoding.UTF8.GetString(header.Value!)));

    private record Order(int Id);

    private sealed record Rush(int Id, int Hours) : Order(Id);

    private sealed record Refund(int Id);

    private sealed record Box<T>(T Data);

    private sealed class Print<T>(ConcurrentQueue<string> handled) : IRecordHandler<string, T>
    {
        public Task HandleAsync(ConsumedRecord<string, T> record, CancellationToken token) =>
            Task.Run(() => handled.Enqueue($"{record.Value}"), token);
    }
}
