using System.Security.Cryptography;
using Broker.Client;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Compression;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Xunit;

namespace Broker.Interop.Tests.Cluster;

/// <summary>
/// Adds compaction, uploads and reads of old records to a flood of broker 1. Their topics have one replica, so that an
/// election cannot move the load elsewhere.
/// </summary>
internal sealed class StorageFlood(TrafficFlood traffic)
{
    public const int RecordBytes = 100_000;
    public const int CompactedSegmentBytes = 2 << 20;

    private const string Compacted = "compacted";
    private const string Tiered = "tiered";
    private const string Local = "local";
    private const string Stalled = "stalled";
    private const int Records = 80;
    private const int RecordsPerReader = 20;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private static readonly byte[] Large = RandomNumberGenerator.GetBytes(900_000);

    public async Task PrepareAsync(BrokerClient client, CancellationToken token)
    {
        await CreateAsync(Compacted, [1], ("cleanup.policy", "compact"), ("segment.bytes", $"{CompactedSegmentBytes}"));
        await CreateAsync(Tiered, [1], ("remote.storage.enable", "true"), ("local.retention.bytes", "0"));
        await CreateAsync(Local, [1]);
        await CreateAsync(Stalled, [1, 2, 3]);
        foreach (string topic in (string[])[Tiered, Local])
        {
            for (int i = 0; i < Records; i++)
                await Deadline.UntilAsync($"a write to {topic}", Limit, () => WriteAsync(topic, Large[..RecordBytes]));
        }

        // These keys need the whole dedupe buffer. They nearly fill a segment, which the flood then closes.
        for (int i = 0; i < 17; i++)
            await Deadline.UntilAsync("a write of keys", Limit, WriteKeysAsync);
        TopicPartition tiered = new(Tiered, 0);
        await Deadline.UntilAsync("the eviction", Limit, async () =>
            (await client.Partitions.ListTieredOffsetsAsync([tiered], token))[tiered].EarliestLocal.Value >= Records);
    }

    /// <summary>Sessions outlive their connection, and also hold partitions that do not exist.</summary>
    public async Task FillFetchSessionsAsync()
    {
        const int Partitions = 500, Fitting = (int)(SmallHeaps.HeapBytes / 32 / 256 / Partitions);
        FetchRequest request = Fetch(Local, Records, Enumerable.Range(0, Partitions));
        (request.SessionEpoch, request.MaxWaitMs) = (0, 0);
        List<FetchResponse> responses = await FetchAsync(Enumerable.Repeat(request, Fitting + 1));
        Assert.Equal(Fitting, responses.Count(response => response.SessionId != 0));
    }

    public void Start()
    {
        byte[] zeros = new byte[2_000_000];
        traffic.Repeat("decompression", () => WriteAsync(Compacted, zeros, codec: CompressionType.Zstd));
        traffic.Repeat("new keys", WriteKeysAsync);
        traffic.Repeat("small writes", CloseSegmentAsync);
        traffic.Repeat("tiered writes", () => WriteAsync(Tiered, Large));
        foreach (int[] offsets in Enumerable.Range(0, Records).Chunk(RecordsPerReader))
        {
            foreach (string topic in (string[])[Tiered, Local])
                Repeat($"{topic} reads", [.. offsets.Select(offset => Fetch(topic, offset, [0]))]);
        }

        // A waiting fetch holds its decoded partitions.
        Repeat("long polls", [Fetch(Local, Records, Enumerable.Repeat(0, 1024))]);

        void Repeat(string load, FetchRequest[] requests) => traffic.Repeat(load, async () =>
            (await FetchAsync(requests)).Exists(each => each.Responses[0].Partitions[0].ErrorCode == ErrorCode.None));
    }

    /// <summary>While a follower is paused, these batches wait for it until their requests time out.</summary>
    public void StartStalledWrites()
    {
        for (int i = 0; i < 8; i++)
            traffic.Repeat("stalled writes", async () => !await WriteAsync(Stalled, Large, timeoutMs: 200));
    }

    private static FetchRequest Fetch(string topic, long offset, IEnumerable<int> partitions)
    {
        var request = new FetchRequest { MinBytes = 1, MaxWaitMs = 2000 };
        request.Topics.Add().Topic = topic;
        foreach (int partition in partitions)
        {
            var read = request.Topics[0].Partitions.Add();
            (read.Partition, read.FetchOffset, read.PartitionMaxBytes) = (partition, offset, RecordBytes * 3 / 2);
        }

        return request;
    }

    private Task<List<FetchResponse>> FetchAsync(IEnumerable<FetchRequest> requests) =>
        traffic.CallAsync<FetchResponse>(11, requests);

    private async Task CreateAsync(string name, int[] replicas, params (string, string)[] configs)
    {
        var request = new CreateTopicsRequest();
        var topic = request.Topics.Add();
        (topic.Name, topic.NumPartitions, topic.ReplicationFactor) = (name, -1, -1);
        topic.Assignments.Add().BrokerIds.AddRange(replicas.Select(id => new BrokerId(id)));
        foreach ((string key, string value) in configs.Append(("min.insync.replicas", $"{replicas.Length}")))
        {
            var config = topic.Configs.Add();
            (config.Name, config.Value) = (key, value);
        }

        var responses = await traffic.CallAsync<CreateTopicsResponse>(7, [request]);
        Assert.Equal(ErrorCode.None, responses[0].Topics[0].ErrorCode);
    }

    // Memory pressure does not delay requests of this size, so compaction starts at the height of the flood.
    private async Task<bool> CloseSegmentAsync()
    {
        bool isWritten = true;
        for (int i = 0; i < 10; i++)
            isWritten &= await WriteAsync(Compacted, [], records: 250);
        return isWritten;
    }

    private Task<bool> WriteKeysAsync() => WriteAsync(Compacted, [], records: 10_000);

    private async Task<bool> WriteAsync(
        string topic, byte[] value, int records = 1, CompressionType codec = default, int timeoutMs = 30_000)
    {
        using var batch = new RecordBatchBuilder(codec);
        long now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        for (int i = 0; i < records; i++)
            batch.Append(now, BitConverter.GetBytes(Random.Shared.Next()), value);
        var request = new ProduceRequest { Acks = -1, TimeoutMs = timeoutMs };
        request.TopicData.Add().Name = topic;
        request.TopicData[0].PartitionData.Add().Records = batch.Build().ToArray();
        var responses = await traffic.CallAsync<ProduceResponse>(9, [request]);
        return responses[0].Responses[0].PartitionResponses[0].ErrorCode == ErrorCode.None;
    }
}
