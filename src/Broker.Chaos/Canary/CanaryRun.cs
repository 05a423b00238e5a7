using System.Buffers.Text;
using System.Diagnostics;
using Broker.Chaos.Clients;
using Broker.Chaos.Clusters;
using Broker.Chaos.Deployments;
using Broker.Chaos.Reports;
using Broker.Chaos.Runs;
using Broker.Chaos.Scenarios;
using Broker.Chaos.Workloads;
using Broker.Client;
using Broker.Model;
using Broker.Protocol;
using UnreachableException = Broker.Client.UnreachableException;

namespace Broker.Chaos.Canary;

/// <summary>Writes to and reads from every partition of its own topic, for any length of time.</summary>
internal sealed class CanaryRun(VerifyOptions options, ClientOptions connection, Progress progress)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(10);

    private IReadOnlyList<PartitionTracker> _partitions = [];

    private CanaryCounts Counts => _partitions.Aggregate(default(CanaryCounts), (sum, each) => sum + each.Counts);

    /// <summary>Runs until the time is over or the token is cancelled, and deletes its topic.</summary>
    /// <param name="abort">Shortens the wait for stalled writes, because the process may soon be killed.</param>
    public async Task<CanaryResult> RunAsync(CancellationToken stop, CancellationToken abort)
    {
        OwnedNames names = OwnedNames.Unique(options.Prefix);
        RunCheck cleanup;
        TimeSpan? stalled;
        try
        {
            await using BrokerClient client = await BrokerClient.ConnectAsync(connection, stop);
            int count = options.Topics.Partitions ?? (await client.Admin.DescribeClusterAsync(stop)).Brokers.Count;
            Dictionary<string, string?> configs = new(options.Topics.Configs);
            configs.TryAdd("retention.ms", "3600000");
            configs.TryAdd("segment.ms", "3600000");
            string topic = names.Topic("canary");
            await client.Admin.CreateTopicAsync(
                topic, options.Topics with { Partitions = count, Configs = configs }, stop);
            progress.Say($"writing {options.Rate} records per second to the {count} partitions of {topic}");
            stalled = await WatchAsync(client, topic, count, stop, abort);
        }
        finally
        {
            cleanup = await Cleanup.RunAsync(connection, names, progress);
        }

        return new(Counts, stalled, options.Objectives.MaxWritePause) { IsCleanedUp = cleanup.Count == 0 };
    }

    /// <inheritdoc cref="AwaitWritesAsync"/>
    private async Task<TimeSpan?> WatchAsync(
        BrokerClient client, string topic, int count, CancellationToken stop, CancellationToken abort)
    {
        TimeSpan threshold = options.Objectives.MaxWritePause ?? TimeSpan.FromSeconds(1);
        using CanaryMetrics metrics = new(count, threshold);
        _partitions = metrics.Partitions;
        TopicPartition[] partitions = [.. Enumerable.Range(0, count).Select(index => new TopicPartition(topic, index))];

        using CancellationTokenSource writing = new(), reading = new();
        Task[] readers = [.. partitions.Select(each => ReadAsync(client, each, reading.Token))];
        Task[] writers = [.. partitions.Select(each => WriteAsync(client, each, metrics, writing.Token))];
        Task showing = progress.RunAsync(() => Describe(Counts), reading.Token);

        // A task ends early only by an unexpected exception. The canary must not go on half blind.
        Task over = Deadline.SleepAsync(options.Time ?? Timeout.InfiniteTimeSpan, stop);
        bool isOver = await Task.WhenAny([over, .. readers, .. writers]) == over;
        TimeSpan? stalled = isOver ? await AwaitWritesAsync(abort) : null;
        await writing.CancelAsync();
        await Task.WhenAny(Task.WhenAll(writers));
        reading.CancelAfter(DrainTimeout);
        while (Counts.Pending > 0 && !reading.IsCancellationRequested)
            await Deadline.SleepAsync(PollInterval, reading.Token);
        await reading.CancelAsync();
        await Task.WhenAll([.. readers, .. writers, showing]);
        return stalled;
    }

    /// <summary>Waits for the end of each current write pause, which may be a failover in progress.</summary>
    /// <returns>The longest write pause that has not ended, or null.</returns>
    private async Task<TimeSpan?> AwaitWritesAsync(CancellationToken abort)
    {
        using CancellationTokenSource end = new(Objectives.PromisedRecovery);
        await using CancellationTokenRegistration hurry = abort.Register(() => end.CancelAfter(DrainTimeout));
        long[] before = [.. _partitions.Select(each => each.Counts.Acknowledged)];
        TimeSpan Longest() => _partitions.Select(each => each.Counts)
            .Where((counts, index) => counts.Acknowledged == before[index])
            .Select(counts => counts.Pause).DefaultIfEmpty().Max();

        if (Longest() > RetryInterval)
            progress.Say("waiting for writes to resume");
        for (TimeSpan pause; (pause = Longest()) > TimeSpan.Zero; await Deadline.SleepAsync(PollInterval, end.Token))
        {
            if (end.IsCancellationRequested)
                return pause;
        }

        return null;
    }

    public static string Describe(CanaryCounts counts) =>
        $"{counts.Acknowledged:N0} written, {counts.Failed:N0} failed, {counts.Lost:N0} lost, "
        + $"{counts.Duplicated:N0} duplicated, max pause {Text.Of(counts.LongestPause)}";

    private async Task WriteAsync(
        BrokerClient client, TopicPartition partition, CanaryMetrics metrics, CancellationToken until)
    {
        PartitionTracker tracker = _partitions[partition.Partition];
        using PeriodicTimer turns = new(TimeSpan.FromSeconds(Math.Max(0.001, _partitions.Count / options.Rate)));
        ProducerOptions settings =
            new() { DeliveryTimeout = options.DeliveryTimeout, Linger = TimeSpan.Zero, CloseTimeout = TimeSpan.Zero };
        do
        {
            // A new producer after each failure, because some errors are fatal to it.
            await using Producer producer = client.CreateProducer(settings);
            try
            {
                while (await turns.WaitForNextTickAsync(until))
                {
                    long started = Stopwatch.GetTimestamp();
                    byte[] value = RecordValue.Write(tracker.Send());
                    RecordPosition at = await producer.SendAsync(
                        new() { Topic = partition.Topic, Partition = partition.Partition, Value = value }, until);
                    metrics.WriteLatency.Record(Stopwatch.GetElapsedTime(started).TotalSeconds);
                    tracker.Acknowledge(at.Offset.Value < 0 ? null : at.Offset.Value);
                }
            }
            catch (OperationCanceledException) when (until.IsCancellationRequested)
            {
                // The canary is stopping.
            }
            catch (Exception failure)
                when (failure is RequestException or UnreachableException or IOException or ArgumentOutOfRangeException)
            {
                tracker.Fail();
                progress.Say($"write failed: {failure.Message}");
            }
        }
        while (await Deadline.SleepAsync(RetryInterval, until));

        tracker.Stop();
    }

    private async Task ReadAsync(BrokerClient client, TopicPartition partition, CancellationToken until)
    {
        PartitionTracker tracker = _partitions[partition.Partition];
        bool isOutOfRange = false;
        do
        {
            await using Consumer consumer = client.CreateConsumer();
            try
            {
                if (isOutOfRange)
                    tracker.StartAt((await consumer.ResolveAsync(partition, StartPosition.Earliest, until)).Value);
                (long offset, int generation) = tracker.Position;
                Dictionary<TopicPartition, StartPosition> from = new() { [partition] = StartPosition.At(new(offset)) };
                await consumer.AssignAsync(from, until);
                await foreach (ConsumedRecord record in consumer.ReadAsync(until))
                {
                    bool isNumber = Utf8Parser.TryParse(record.Value, out long value, out int length)
                        && length == record.Value!.Length;
                    tracker.Read(generation, record.Offset.Value, isNumber ? value : null);
                    if (tracker.Generation != generation)
                        break;
                }
            }
            catch (OperationCanceledException) when (until.IsCancellationRequested)
            {
                // The canary is stopping.
            }
            catch (Exception failure) when (
                failure is RequestException or UnreachableException or IOException or ProtocolException
                    or InvalidDataException)
            {
                isOutOfRange = failure is RequestException { Code: ErrorCode.OffsetOutOfRange };
                progress.Say($"read failed: {failure.Message}");
            }
        }
        while (await Deadline.SleepAsync(RetryInterval, until));
    }
}
