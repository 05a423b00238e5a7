using System.Diagnostics;
using Broker.Client;
using Broker.Client.Groups;
using Broker.Model;
using Broker.Protocol;
using UnreachableException = Broker.Client.UnreachableException;

namespace Broker.Cli.Commands.Perf;

/// <summary>Sets up a run's topic and groups, and decides when it ends. Disposal deletes the groups.</summary>
internal sealed class PerfRun(BrokerClient client, ClientOptions connection, PerfPlan plan) : IAsyncDisposable
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan CleanupTimeout = TimeSpan.FromSeconds(5);

    private IReadOnlyDictionary<TopicPartition, Offset> _ends = new Dictionary<TopicPartition, Offset>();

    public ProducerLoad? Producers { get; } = plan.Produce is null ? null : new(connection, plan.Topic, plan.Produce);

    public List<IGroupLoad> Groups { get; } = [];

    public int Partitions { get; private set; }

    public IEnumerable<(string Name, Measurement Measurement)> Measurements
    {
        get
        {
            if (Producers is not null)
                yield return ("produce", Producers.Acknowledged);
            string name = Producers is null ? "consume" : "end-to-end";
            foreach ((int index, IGroupLoad group) in Groups.Index())
                yield return (Groups.Count == 1 ? name : $"{name} {index + 1}", group.Receipts.Measurement);
        }
    }

    public async Task PrepareAsync(CancellationToken token)
    {
        Partitions = (await FindOrCreateTopicAsync(token)).Partitions.Count;
        if (plan.Produce?.NewTopic.Partitions is { } wanted && wanted != Partitions)
            throw new UsageException($"--partitions {wanted}: topic '{plan.Topic}' exists, with {Partitions}");
        if (plan.Consume is not { } consume)
            return;

        TopicPartition[] all = [.. Enumerable.Range(0, Partitions).Select(i => new TopicPartition(plan.Topic, i))];
        var starts = await client.Partitions.ListOffsetsAsync(all, consume.From, token: token);
        _ends = await client.Partitions.ListOffsetsAsync(all, StartPosition.Latest, token: token);
        if (plan is { Count: null, Duration: null } && all.All(each => starts[each] >= _ends[each]))
            throw new IOException($"topic '{plan.Topic}' has no records to read; run `broker perf produce` first");

        OffsetReset[] resets = [.. all.Select(p => new OffsetReset(p, null, Offset.Min(starts[p], _ends[p])))];
        string prefix = $"{consume.GroupPrefix}-{Random.Shared.Next():x8}";
        for (int number = 1; number <= consume.Groups; number++)
        {
            Receipts receipts = new(Producers?.Payloads, plan.Count);
            IGroupLoad group = consume.IsQueue
                ? new ShareGroupLoad(client, $"{prefix}-{number}", receipts)
                : new ConsumerGroupLoad(client, $"{prefix}-{number}", receipts);
            await group.CreateAsync(resets, token);
            Groups.Add(group);
        }
    }

    public async Task RunAsync(CancellationToken token)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(token);
        Task[] tasks =
        [
            .. Groups.SelectMany(group => group.Start(plan.Topic, plan.Consume!.Consumers, stop.Token)),
            PerfReport.ShowProgressAsync(this, plan.ReportInterval, stop.Token),
            Producers is null ? ConsumeAsync(stop.Token) : ProduceAsync(Producers, plan.Produce!, stop.Token),
        ];
        Task first = await Task.WhenAny(tasks);
        await stop.CancelAsync();
        await Task.WhenAll(tasks).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(Groups.Select(async group =>
    {
        using CancellationTokenSource timeout = new(CleanupTimeout);
        try
        {
            await group.DisposeAsync().AsTask().WaitAsync(timeout.Token);
            await client.Groups.DeleteAsync(group.Id, timeout.Token);
        }
        catch (Exception e)
            when (e is RequestException or UnreachableException or IOException or OperationCanceledException)
        {
            await Console.Error.WriteLineAsync($"broker: temporary group '{group.Id}' remains: {e.Message}");
        }
    }));

    private async Task<TopicDescription> FindOrCreateTopicAsync(CancellationToken token)
    {
        for (long started = Stopwatch.GetTimestamp(); ; await Task.Delay(CheckInterval, token))
        {
            try
            {
                return await client.Admin.DescribeTopicAsync(plan.Topic, token);
            }
            catch (RequestException e) when (e.Code == ErrorCode.UnknownTopicOrPartition && plan.Produce is not null
                && Stopwatch.GetElapsedTime(started) < plan.Timeout)
            {
                await CreateTopicAsync(plan.Produce.NewTopic, token);
            }
        }
    }

    private async Task CreateTopicAsync(TopicSettings settings, CancellationToken token)
    {
        try
        {
            await client.Admin.CreateTopicAsync(plan.Topic, settings, token);
            await Console.Error.WriteLineAsync($"created topic '{plan.Topic}'");
        }
        catch (RequestException e) when (e.Code == ErrorCode.TopicAlreadyExists)
        {
            // Another run created it, or the metadata of the broker that was asked is lagging.
        }
    }

    private async Task ProduceAsync(ProducerLoad producers, ProducePlan produce, CancellationToken token)
    {
        await WaitAsync(group => Task.FromResult(IsStable(group)), "did not become stable", token);
        SendSchedule schedule = new(Stopwatch.GetTimestamp(), produce.Rate, produce.Warmup, plan.Count, plan.Duration);
        foreach ((_, Measurement measurement) in Measurements)
            measurement.StartAt(schedule.MeasureFrom);
        await producers.RunAsync(schedule, token);
        await WaitAsync(
            group => Task.FromResult(group.Receipts.Measurement.Seen >= producers.Sent),
            $"did not receive all {producers.Sent} records",
            token);
        foreach ((_, Measurement measurement) in Measurements)
            measurement.ExtendTo(schedule.End);
    }

    private bool IsStable(IGroupLoad group)
    {
        int?[] sizes = group.AssignmentSizes();
        bool isBalanced = plan.Consume!.IsQueue ? sizes.Min() > 0 : sizes.Max() - sizes.Min() <= 1;
        return isBalanced && sizes.All(size => size is not null) && sizes.Sum() >= Partitions;
    }

    private Task ConsumeAsync(CancellationToken token)
    {
        if (plan is { Count: null, Duration: null })
            return WaitAsync(group => group.HasReachedAsync(_ends, token), "did not reach the topic's end", token);
        return WaitAsync(group => Task.FromResult(IsDone(group.Receipts.Measurement)), "ran out of records", token);

        bool IsDone(Measurement read) =>
            read.Seen == plan.Count || (read.StartedAt is { } at && Stopwatch.GetElapsedTime(at) >= plan.Duration);
    }

    /// <summary>Waits for each group while it makes progress.</summary>
    private Task WaitAsync(Func<IGroupLoad, Task<bool>> isDone, string failure, CancellationToken token) =>
        Task.WhenAll(Groups.Select(async group =>
        {
            (long seen, long since) = (0, Stopwatch.GetTimestamp());
            while (!await isDone(group))
            {
                if (group.Receipts.Measurement.Seen != seen)
                    (seen, since) = (group.Receipts.Measurement.Seen, Stopwatch.GetTimestamp());
                if (Stopwatch.GetElapsedTime(since) > plan.Timeout)
                {
                    throw new IOException($"group '{group.Id}' {failure}: it received {seen}, "
                        + $"then none for {plan.Timeout.TotalSeconds} s (--timeout)");
                }

                await Task.Delay(CheckInterval, token);
            }
        }));
}
