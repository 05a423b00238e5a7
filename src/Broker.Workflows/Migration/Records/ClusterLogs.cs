using System.Buffers;
using System.Collections.Concurrent;
using System.Globalization;
using Broker.Client;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Workflows.Setup;
using Broker.Workflows.Setup.Configs;

namespace Broker.Workflows.Migration.Records;

/// <summary>
/// Reads one cluster's partitions without a group, and reuses its consumers' connections. Thread-safe.
/// </summary>
internal sealed class ClusterLogs(ClusterState cluster) : IAsyncDisposable
{
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromMinutes(2);
    private static readonly ConsumerOptions Options = new()
    {
        OffsetReset = OffsetResetPolicy.Error,
        MaxWait = TimeSpan.FromMilliseconds(10),
        MaxPartitionBytes = 1 << 20,
        ReadAhead = 2,
    };

    /// <summary>By isolation level.</summary>
    private readonly ConcurrentQueue<Consumer>[] _idle = [[], []];
    private readonly ConcurrentDictionary<string, Task<Dictionary<TopicPartition, OffsetGaps>>> _gapsByTopic = new();
    private long _recordsRead;

    public long RecordsRead => Interlocked.Read(ref _recordsRead);

    public static bool IsCompacted(ConfigSet topic) =>
        ValueOf(topic, TopicConfigTable.CleanupPolicy).Contains("compact", StringComparison.Ordinal);

    public async Task<RecordLog> OpenAsync(TopicPartition partition, ConfigSet topic, bool hashesKeys)
    {
        long start = await ResolveAsync(partition, StartPosition.Earliest);
        long end = Math.Max(start, await ResolveAsync(partition, StartPosition.Latest, Isolation.ReadCommitted));
        var gaps = await _gapsByTopic.GetOrAdd(
            partition.Topic, name => cluster.Client.AdminClient.FindGapsAsync([name], cluster.Token));
        long now = cluster.Clock.GetUtcNow().ToUnixTimeMilliseconds();
        bool expires = !topic.IsQueue
            && ValueOf(topic, TopicConfigTable.CleanupPolicy).Contains("delete", StringComparison.Ordinal);
        return new Log(this, partition, hashesKeys, start, end, await ResolveAsync(partition, StartPosition.Latest))
        {
            IsCompacted = IsCompacted(topic),
            Gaps = gaps.GetValueOrDefault(partition, OffsetGaps.None),
            ExpiredBefore = Before(expires, TopicConfigTable.RetentionMs),
            TombstonesExpiredBefore = Before(IsCompacted(topic), TopicConfigTable.DeleteRetentionMs),
            RetentionBytes = expires ? Number(TopicConfigTable.RetentionBytes) : -1,
        };

        long Before(bool applies, string key) => applies && Number(key) is >= 0 and var age ? now - age : long.MinValue;

        long Number(string key) =>
            long.TryParse(ValueOf(topic, key), CultureInfo.InvariantCulture, out long n) ? n : -1;
    }

    public async Task<long> ResolveAsync(
        TopicPartition partition, StartPosition position, Isolation isolation = Isolation.ReadUncommitted) =>
        (await cluster.Client.Partitions.ListOffsetsAsync([partition], position, isolation, cluster.Token))[partition]
            .Value;

    public async IAsyncEnumerable<ConsumedRecord> Read(
        TopicPartition partition, long from, long to, Isolation isolation = Isolation.ReadCommitted)
    {
        Consumer consumer = _idle[(int)isolation].TryDequeue(out Consumer? idle)
            ? idle
            : cluster.Client.CreateConsumer(Options with { Isolation = isolation });
        using CancellationTokenSource timeout = new(Timeout.InfiniteTimeSpan, cluster.Clock);
        using CancellationTokenRegistration link = cluster.Token.Register(timeout.Cancel);
        bool isUsable = false;
        try
        {
            await consumer.AssignAsync(Only(StartPosition.At(new Offset(from))), timeout.Token);
            await using var records = consumer.ReadUntilAsync(Only(new Offset(to)), timeout.Token).GetAsyncEnumerator();
            while (true)
            {
                isUsable = false;
                bool hasNext = await WaitAsync(records.MoveNextAsync(), timeout);
                isUsable = true;
                if (!hasNext)
                    break;
                Interlocked.Increment(ref _recordsRead);
                yield return records.Current;
            }
        }
        finally
        {
            if (isUsable)
            {
                await consumer.AssignAsync(new Dictionary<TopicPartition, StartPosition>(), CancellationToken.None);
                _idle[(int)isolation].Enqueue(consumer);
            }
            else
            {
                await consumer.DisposeAsync();
            }
        }

        Dictionary<TopicPartition, T> Only<T>(T value) => new() { [partition] = value };
    }

    public async ValueTask DisposeAsync()
    {
        foreach (Consumer consumer in _idle.SelectMany(each => each))
            await consumer.DisposeAsync();
    }

    private static string ValueOf(ConfigSet topic, string key) =>
        topic.Own.GetValueOrDefault(key) ?? topic.Inherited.GetValueOrDefault(key, "");

    // A consumer would wait for an unavailable partition for ever.
    private async ValueTask<bool> WaitAsync(ValueTask<bool> next, CancellationTokenSource timeout)
    {
        if (next.IsCompletedSuccessfully)
            return await next;
        timeout.CancelAfter(ReadTimeout);
        try
        {
            return await next;
        }
        catch (RequestException e) when (e.Code == ErrorCode.OffsetOutOfRange)
        {
            throw new LogChangedException();
        }
        catch (OperationCanceledException) when (!cluster.Token.IsCancellationRequested)
        {
            throw new IOException($"no record arrived for {ReadTimeout.TotalSeconds} s; check both clusters");
        }
        finally
        {
            timeout.CancelAfter(Timeout.InfiniteTimeSpan);
        }
    }

    private sealed record Log(
        ClusterLogs Logs, TopicPartition Partition, bool HashesKeys, long Start, long End, long HighWatermark)
        : RecordLog(Start, End, HighWatermark)
    {
        public override async Task<long?> LastAbortedAsync(long from)
        {
            if (from >= End)
                return null;
            await using var committed = Logs.Read(Partition, from, End).GetAsyncEnumerator();
            (long next, long? aborted) = (-1, null);
            await foreach (ConsumedRecord record in Logs.Read(Partition, from, End, Isolation.ReadUncommitted))
            {
                while (next < record.Offset.Value)
                    next = await committed.MoveNextAsync() ? committed.Current.Offset.Value : End;
                aborted = next > record.Offset.Value ? record.Offset.Value : aborted;
            }

            return aborted;
        }

        protected override IAsyncEnumerable<Fingerprint> Fetch(long from, long to)
        {
            ArrayBufferWriter<byte> buffer = new();
            return Logs.Read(Partition, from, to).Select(record => Fingerprint.Of(record, HashesKeys, buffer));
        }

        protected override Task<long> LookUpAsync(long timestamp) =>
            Logs.ResolveAsync(Partition, StartPosition.From(DateTimeOffset.FromUnixTimeMilliseconds(timestamp)));
    }
}
