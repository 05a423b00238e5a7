using System.Buffers;
using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;
using static Broker.Client.Hosting.Tests.Scenario;

namespace Broker.Client.Hosting.Tests;

[Trait("Tier", "Default")]
public sealed class SerdeOutageTests
{
    private readonly Registry _input = new();
    private readonly Registry _output = new();
    private readonly ConcurrentQueue<int> _handled = [];

    [Theory, InlineData(false), InlineData(true)]
    public async Task An_outage_shows_in_health_and_dead_letters_only_the_corrupt_record(bool isQueue)
    {
        await using Scenario test = await CreateAsync();
        await test.SendAsync(0, 2, keys: 1);
        await using (var producer = test.Client.CreateProducer<string, string>())
            await producer.SendAsync("in", "000000", "not a number", Token);
        Dictionary<string, string?> configs = new()
        {
            ["share.auto.offset.reset"] = "earliest",
            ["share.delivery.count.limit"] = "1",
            ["share.record.lock.duration.ms"] = "600000",
            ["errors.deadletterqueue.topic.name"] = "dead",
        };
        if (isQueue)
            await test.Client.Queues.ConfigureAsync("workers", configs, Token);
        using IHost host = Build(test, isQueue);
        await host.StartAsync(Token);

        // First the record can't be read, and then the handler can't write its output.
        await UntilHealth(host, "registry of 'in' is down");
        await Until(() => _input.Failures >= 3);
        _input.IsDown = false;
        await UntilHealth(host, "registry of 'out' is down");
        await Until(() => _output.Failures >= 2);
        _output.IsDown = false;

        await Until(async () => _handled.Count == 2 && (await test.DeadLettersAsync()).Count > 0);
        await UntilHealth(host, null);
        await host.StopAsync(Token);
        Assert.Equal([0, 1], _handled.Order());
        Assert.Equal("not a number"u8.ToArray(), Assert.Single(await test.DeadLettersAsync()).Value);
    }

    private IHost Build(Scenario test, bool isQueue)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddScoped(_ => new Handler(_output, _handled));
        builder.Services.AddHealthChecks().AddBroker();
        BrokerBuilder broker = builder.Services.AddBroker(test.Cluster.BootstrapServers).AddSerde(_input);
        if (isQueue)
        {
            broker.AddQueueHandler<string, int, Handler>(
                "in", "workers", options => options with { ShouldRetry = _ => false });
        }
        else
        {
            broker.AddHandler<string, int, Handler>("in", "workers", options => options with
            {
                MaxAttempts = 1,
                ShouldRetry = _ => false,
                DeadLetterTopic = "dead",
                RetryBackoff = TimeSpan.FromMilliseconds(5),
                RetryBackoffMax = TimeSpan.FromMilliseconds(20),
            });
        }

        return builder.Build();
    }

    private sealed class Handler(Registry output, ConcurrentQueue<int> handled)
        : IRecordHandler<string, int>, IQueueHandler<string, int>
    {
        public Task HandleAsync(QueueRecord<string, int> record, CancellationToken token) =>
            HandleAsync(record.Record, token);

        public async Task HandleAsync(ConsumedRecord<string, int> record, CancellationToken token)
        {
            await output.SerializeAsync(record.Value, new ArrayBufferWriter<byte>(), new("out", IsKey: false), token);
            handled.Enqueue(record.Value);
        }
    }

    private sealed class Registry : IAsyncSerde<int>
    {
        private volatile bool _isDown = true;
        private int _failures;

        public bool IsDown { get => _isDown; set => _isDown = value; }

        public int Failures => Volatile.Read(ref _failures);

        public async ValueTask SerializeAsync(
            int value, IBufferWriter<byte> output, SerdeContext context, CancellationToken token)
        {
            await CallAsync(context);
            Serdes.Int32.Serialize(value, output);
        }

        public async ValueTask<int> DeserializeAsync(
            ReadOnlyMemory<byte> data, SerdeContext context, CancellationToken token)
        {
            await CallAsync(context);
            return Serdes.Int32.Deserialize(data.Span);
        }

        private async Task CallAsync(SerdeContext context)
        {
            await Task.Yield();
            if (!IsDown)
                return;
            Interlocked.Increment(ref _failures);
            throw new SerdeUnavailableException($"the registry of '{context.Topic}' is down");
        }
    }
}
