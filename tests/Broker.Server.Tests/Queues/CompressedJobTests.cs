using Broker.Protocol.Compression;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Broker.Server.Queues;
using Broker.Server.Queues.State;
using Xunit;

namespace Broker.Server.Tests.Queues;

/// <summary>What a worker is sent for a few jobs of a compressed batch.</summary>
[Trait("Tier", "Default")]
public sealed class CompressedJobTests(ShareFetchTests.OneBroker broker) : IClassFixture<ShareFetchTests.OneBroker>
{
    private const int Jobs = 400;

    [Theory]
    [InlineData(CompressionType.Gzip, false)]
    [InlineData(CompressionType.Snappy, false)]
    [InlineData(CompressionType.Lz4, false)]
    [InlineData(CompressionType.Zstd, false)]
    [InlineData(CompressionType.Zstd, true)]
    public async Task A_worker_gets_only_its_jobs(CompressionType codec, bool hasGroups)
    {
        var random = new Random(1);
        string[] values = [.. Enumerable.Range(0, Jobs).Select(_ => random.GetHexString(40))];
        string[] jobs = hasGroups ? [.. values.Select(each => $"{each} broker-group-id={each[0]}")] : values;
        using ShareWorker worker = await StartAsync($"cut-{codec}-{hasGroups}", codec, jobs);

        List<ShareWorker.Received> received = [];
        while (received.Count < Jobs)
        {
            ShareFetchResponse.PartitionData data = await worker.FetchAtMostAsync(10, received);
            RecordBatchHeader sent = RecordBatchHeader.Read(Assert.Single(StoredBatches.In(data.Records.Memory)).Span);
            Assert.Equal(CompressionType.None, sent.Attributes.Compression);
            Assert.Equal(data.AcquiredRecords.Sum(range => range.LastOffset - range.FirstOffset + 1), sent.RecordCount);
            foreach (ShareFetchResponse.AcquiredRange range in data.AcquiredRecords)
                await worker.AcknowledgeAsync(range.FirstOffset, range.LastOffset, AcknowledgeType.Accept);
        }

        Assert.Equal(values, received.OrderBy(job => job.Offset).Select(job => job.Value));
    }

    [Theory]
    [InlineData(Jobs, 1 << 20)]
    [InlineData(Jobs / 4, 1 << 20)]
    [InlineData(Jobs / 10, 1 << 20)]
    [InlineData(10, 1000)]
    public async Task The_smaller_original_is_sent_for_many_jobs_a_large_cut_or_a_low_limit(int count, int maxBytes)
    {
        string[] jobs = [.. Enumerable.Repeat(new string('x', 1000), Jobs)];
        using ShareWorker worker = await StartAsync($"whole-{count}", CompressionType.Zstd, jobs);

        ShareFetchResponse.PartitionData data = await worker.FetchAtMostAsync(count, [], maxBytes);

        Assert.Equal(CompressionType.Zstd, RecordBatchHeader.Read(data.Records.Memory.Span).Attributes.Compression);
    }

    [Theory]
    [InlineData(4000)]
    [InlineData(2 * BatchScanner.InlineInflatedBytes / Jobs)]
    public async Task A_batch_of_megabytes_is_cut_too(int jobBytes)
    {
        string[] jobs = [.. Enumerable.Range(0, Jobs).Select(i => new string('x', jobBytes) + i)];
        using ShareWorker worker = await StartAsync($"large-{jobBytes}", CompressionType.Lz4, jobs);
        List<ShareWorker.Received> received = [];

        ShareFetchResponse.PartitionData data = await worker.FetchAtMostAsync(2, received);

        Assert.Equal(2, RecordBatchHeader.Read(data.Records.Memory.Span).RecordCount);
        Assert.Equal(jobs[..2], received.Select(job => job.Value));
    }

    private async Task<ShareWorker> StartAsync(string name, CompressionType codec, string[] jobs)
    {
        string[] configs = jobs[0].Contains(' ') ? ["share.ordering=group"] : [];
        TestQueue queue = await TestQueue.CreateAsync(broker.Cluster, name, configs);
        await queue.ProduceAsync(codec, jobs);
        return await queue.JoinAsync();
    }
}
