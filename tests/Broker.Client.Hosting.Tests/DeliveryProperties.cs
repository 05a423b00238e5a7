using Microsoft.Extensions.Hosting;
using Tiers;
using Xunit;
using static Broker.Client.Hosting.Tests.Scenario;

namespace Broker.Client.Hosting.Tests;

/// <summary>
/// Runs seeded sequences of sends, exceptions, cancellations, rebalances and restarts against one group, whose members
/// read in every style. A seed fixes the commands and the failures, but not the timing.
/// </summary>
[Trait("Tier", "Default")]
public sealed class DeliveryProperties : IAsyncLifetime
{
    private const int Partitions = 3;
    private const int Steps = 25;

    private readonly DeliveryModel _model = new();
    private readonly List<Member> _members = [];
    private Scenario _test = null!;

    private enum Style
    {
        Loop,
        CommittingLoop,
        Callback,
        BatchCallback,
        Handler,
        DeadLetteringHandler,
        ExactlyOnceHandler,
    }

    public static TheoryData<int> Seeds => [.. Enumerable.Range(Search.FirstNewSeed ?? 0, Tier.Scale(21))];

    public async ValueTask InitializeAsync() => _test = await CreateAsync(Partitions);

    public async ValueTask DisposeAsync()
    {
        await StopAllAsync();
        await _test.DisposeAsync();
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Each_record_is_processed_or_dead_lettered(int seed)
    {
        Random random = new(seed);
        Style[] styles = Enum.GetValues<Style>();
        ConsumerOptions options = new()
        {
            GroupId = "workers",
            Protocol = seed % 2 == 0 ? RebalanceProtocol.Consumer : RebalanceProtocol.Classic,
            MaxBatchRecords = random.Next(1, 8),
            AutoCommitInterval = TimeSpan.FromMilliseconds(10),
            HeartbeatInterval = TimeSpan.FromMilliseconds(20),
            SessionTimeout = TimeSpan.FromSeconds(6),
        };
        await StartAsync(styles[seed % styles.Length], options);
        for (int step = 0; step < Steps; step++)
        {
            int calls = _model.Calls;
            await SendAsync(random);
            await Until(() => _model.Calls > calls);
            Member chosen = _members[random.Next(_members.Count)];
            switch (random.Next(30))
            {
                case < 6 when _members.Count < 3:
                    await StartAsync(styles[random.Next(styles.Length)], options);
                    break;
                case < 12:
                    _members.Remove(chosen);
                    await chosen.StopAsync();
                    if (_members.Count == 0)
                        await StartAsync(styles[random.Next(styles.Length)], options);
                    break;
                case < 20:
                    chosen.CancelRead?.Invoke();
                    break;
                case 20:
                    await EvictAsync();
                    break;
                case 21:
                    await _test.Cluster[1].KillAsync();
                    await _test.Cluster.HealAsync(Token);
                    break;
            }

            await CheckAsync();
        }

        await Until(async () => await CheckAsync() is []);
        await StopAllAsync();
        await StartAsync(Style.Handler, options);
        await _test.UntilCommitted(_model.Count);
        Assert.Empty(await CheckAsync());
    }

    /// <summary>Checks that no commit has passed an unfinished record, and returns those records.</summary>
    private async Task<RecordPosition[]> CheckAsync()
    {
        var committed = await _test.Client.Groups.ListOffsetsAsync("workers", Token);
        foreach (var letter in await _test.DeadLettersAsync())
            _model.Finish(Serdes.Int32.Deserialize(letter.Value));
        _model.AssertNoneSkipped(committed);
        return _model.Unfinished();
    }

    private async Task SendAsync(Random random)
    {
        await using var producer = _test.Client.CreateProducer<string, int>();
        for (int left = random.Next(1, 20); left > 0; left--)
        {
            int partition = random.Next(Partitions);
            int value = _model.Add(new("in", partition), failures: random.Next(8) == 0 ? random.Next(1, 4) : 0);
            await producer.PostAsync(new("in", $"{random.Next(4)}", value) { Partition = partition }, Token);
        }
    }

    /// <summary>As after a crash, the member loses its partitions without a final commit.</summary>
    private async Task EvictAsync()
    {
        if ((await _test.Client.Groups.DescribeAsync("workers", Token)).Members is [var member, ..])
            await _test.Client.Groups.RemoveMemberAsync("workers", member, Token);
    }

    private async Task StopAllAsync()
    {
        await Task.WhenAll(_members.Select(member => member.StopAsync()));
        _members.Clear();
    }

    private async Task StartAsync(Style style, ConsumerOptions options)
    {
        if (style < Style.Handler)
        {
            _members.Add(StartConsumer(style, options));
            return;
        }

        HandlerOptions handler = new()
        {
            Consumer = options,
            MaxConcurrency = 3,
            MaxAttempts = 2,
            DrainTimeout = TimeSpan.FromMilliseconds(5),
            DeadLetterTopic = style == Style.Handler ? "" : "dead",
            IsExactlyOnce = style == Style.ExactlyOnceHandler,
            CircuitBreaker = new() { BreakDuration = TimeSpan.FromMilliseconds(1) },
        };
        IHost host = await _test.StartAsync(handler, _model.ProcessAsync);
        _members.Add(new Member(() => host.StopAsync(Token)));
    }

    private Member StartConsumer(Style style, ConsumerOptions options)
    {
        var consumer =
            _test.Client.CreateConsumer<string, int>(options with { AutoCommit = style != Style.CommittingLoop });
        consumer.Subscribe("in");
        CancellationTokenSource stop = new(), read = new();
        Task running = Task.Run(RetryAsync);
        return new Member(StopAsync, () => read.Cancel());

        async Task RetryAsync()
        {
            while (!stop.IsCancellationRequested)
            {
                read = CancellationTokenSource.CreateLinkedTokenSource(stop.Token);
                try
                {
                    await ReadAsync(style, consumer, read.Token);
                }
                catch (Exception e) when (e is TimeoutException or OperationCanceledException or RequestException)
                {
                    await Task.Yield();
                }
            }
        }

        async Task StopAsync()
        {
            await stop.CancelAsync();
            await running;
            await consumer.DisposeAsync();
        }
    }

    private async Task ReadAsync(Style style, IBrokerConsumer<string, int> consumer, CancellationToken token)
    {
        RetryOptions retry = new() { MaxAttempts = 2, RetryBackoff = TimeSpan.FromMilliseconds(1) };
        switch (style)
        {
            case Style.Callback:
                await consumer.ConsumeAsync(_model.ProcessAsync, retry, token);
                break;
            case Style.BatchCallback:
                await consumer.ConsumeBatchesAsync(ProcessAsync, retry, token);
                break;
            case Style.CommittingLoop:
                await foreach (var batch in consumer.ReadBatchesAsync(token))
                {
                    await ProcessAsync(batch, token);
                    await consumer.CommitAsync(token);
                }

                break;
            default:
                await foreach (var record in consumer.ReadAsync(token))
                    await _model.ProcessAsync(record, token);
                break;
        }
    }

    private async Task ProcessAsync(ConsumedBatch<string, int> batch, CancellationToken token)
    {
        foreach (var record in batch)
            await _model.ProcessAsync(record, token);
    }

    private sealed record Member(Func<Task> StopAsync, Action? CancelRead = null);
}
