using System.Buffers.Text;
using System.Diagnostics;
using Broker.Chaos.Clients;
using Broker.Chaos.Clusters;
using Broker.Chaos.Deployments;
using Broker.Chaos.Reports;
using Broker.Chaos.Runs;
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
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(10);

    private IReadOnlyList<PartitionTracker> _partitions = [];

    private CanaryCounts Counts => _partitions.Aggregate(default(CanaryCounts), (sum, each) => sum + each.Counts);

    /// <summary>Runs until the time is over or the token is cancelled, and deletes its topic.</summary>
    public async Task<(CanaryCounts Counts, RunCheck Cleanup)> RunAsync(CancellationToken stop)
    {
        OwnedNames names = OwnedNames.Unique(options.Prefix);
        RunCheck cleanup;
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
            await WatchAsync(client, topic, count, stop);
        }
        finally
        {
            cleanup = await Cleanup.RunAsync(connection, names, progress);
        }

        return (Counts, cleanup);
    }

    private async Task WatchAsync(BrokerClient client, string topic, int count, CancellationToken stop)
    {
        TimeSpan threshold = options.Objectives.MaxWritePause ?? TimeSpan.FromSeconds(1);
        using CanaryMetrics metrics = new(count, threshold);
        _partitions = metrics.Partitions;
        TopicPartition[] partitions = [.. Enumerable.Range(0, count).Select(index => new TopicPartition(topic, index))];

        using CancellationTokenSource writing = CancellationTokenSource.CreateLinkedTokenSource(stop);
        using CancellationTokenSource reading = new();
        writing.CancelAfter(options.Time ?? Timeout.InfiniteTimeSpan);
        Task[] readers = [.. partitions.Select(each => ReadAsync(client, each, reading.Token))];
        Task[] writers = [.. partitions.Select(each => WriteAsync(client, each, metrics, writing.Token))];
        Task showing = progress.RunAsync(() => Describe(Counts), reading.Token);

        // A task ends early only by an unexpected exception. The canary must not go on half blind.
        await Task.WhenAny([.. readers, .. writers]);
        await writing.CancelAsync();
        await Task.WhenAny(Task.WhenAll(writers));
        reading.CancelAfter(DrainTimeout);
        while (Counts.Pending > 0 && !reading.IsCancellationRequested)
            await Deadline.SleepAsync(TimeSpan.FromMilliseconds(50), reading.Token);
        await reading.CancelAsync();
        await Task.WhenAll([.. readers, .. writers, showing]);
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
