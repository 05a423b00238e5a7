using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using static Broker.Client.Hosting.Tests.Scenario;

namespace Broker.Client.Hosting.Tests;

public enum HandlerKind
{
    Record,
    Batch,
    Routed,
    Queue,
    ExactlyOnce,
}

/// <summary>A topic and a group of one name, and hosts that pass its values to a handler of any kind.</summary>
internal sealed class Workload(Scenario test, HandlerKind kind, string name, Func<int, CancellationToken, Task> handle)
{
    public async Task CreateAsync(int records, int lockMs = 30_000)
    {
        await test.Cluster.CreateTopicAsync(name, 1, Token);
        Dictionary<string, string?> configs = new()
        {
            ["share.record.lock.duration.ms"] = $"{lockMs}",
            ["share.retry.backoff.ms"] = "0",
            ["errors.deadletterqueue.topic.name"] = "dead",
        };
        if (kind == HandlerKind.Queue)
            await test.Client.Queues.ConfigureAsync(name, configs, Token);
        await SendAsync(0, records);
    }

    public async Task SendAsync(int first, int count)
    {
        await using var producer = test.Client.CreateProducer<string, int>();
        foreach (int value in Enumerable.Range(first, count))
            await producer.PostAsync(new ProducerRecord<string, int>(name, $"{value}", value).WithMessageType(), Token);
    }

    /// <param name="options">A queue handler gets those that it has too.</param>
    public Task<IHost> StartAsync(HandlerOptions options, TimeProvider? clock = null)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddScoped(_ => new Handler(handle)).AddHealthChecks().AddBroker();
        BrokerBuilder broker =
            builder.Services.AddBroker(test.Cluster.ClientOptions with { Clock = clock ?? TimeProvider.System });
        options = Quick(options) with
        {
            DeadLetterTopic = "dead",
            RetryBackoffMax = options.RetryBackoffMax ?? Quick(options).RetryBackoffMax,
        };
        _ = kind switch
        {
            HandlerKind.Record => broker.AddHandler<string, int, Handler>(name, name, _ => options),
            HandlerKind.ExactlyOnce => broker.AddExactlyOnceHandler<string, int, Handler>(name, name, _ => options),
            HandlerKind.Batch => broker.AddBatchHandler<string, int, Handler>(name, name, _ => options),
            HandlerKind.Routed =>
                broker.AddHandlers<string>(name, name, r => r.On<int, Handler>().IgnoreOthers(), _ => options),
            _ => broker.AddQueueHandler<string, int, Handler>(name, _ => new()
            {
                MaxConcurrency = options.MaxConcurrency,
                CallTimeout = options.CallTimeout,
                DrainTimeout = options.DrainTimeout,
                CircuitBreaker = options.CircuitBreaker,
                MaxAttempts = options.MaxAttempts,
                RetryBackoffMax = options.RetryBackoffMax,
                ShouldRetry = options.ShouldRetry,
                StuckAfter = options.StuckAfter,
            }),
        };
        return test.StartHostAsync(builder);
    }

    /// <summary>Waits until the group has committed or acknowledged this many records.</summary>
    public Task UntilFinished(int count) => Until(async () => kind == HandlerKind.Queue
        ? (await test.Client.Queues.ListOffsetsAsync(name, Token)).SingleOrDefault()
            is { PendingDeadLetters: 0, StartOffset.Value: var start } && start == count
        : (await test.Client.Groups.ListOffsetsAsync(name, Token)).Values.Sum(each => each.Value) == count);

    private sealed class Handler(Func<int, CancellationToken, Task> handle)
        : IRecordHandler<string, int>, IBatchHandler<string, int>, IQueueHandler<string, int>
    {
        public Task HandleAsync(ConsumedRecord<string, int> record, CancellationToken token) =>
            handle(record.Value, token);

        public Task HandleAsync(QueueRecord<string, int> record, CancellationToken token) =>
            handle(record.Value, token);

        public async Task HandleAsync(IReadOnlyList<ConsumedRecord<string, int>> records, CancellationToken token)
        {
            foreach (ConsumedRecord<string, int> record in records)
                await handle(record.Value, token);
        }
    }
}
