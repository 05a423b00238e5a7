using System.Text;
using Broker.Client;
using Broker.Protocol;
using Broker.Protocol.Compression;
using Broker.Protocol.Records;
using Broker.Server.Queues.State;
using Broker.Testing;
using Xunit;

namespace Broker.Server.Tests.Queues;

[Trait("Tier", "Default")]
public sealed class LargeDeadLetterTests
{
    /// <summary>With this heap, a batch and the decompression buffer have 2 and 4 MiB.</summary>
    private const int HeapBytes = 32 << 20;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact(Timeout = 120_000)]
    public async Task Compressed_jobs_of_any_size_are_dead_lettered_and_redriven_whole()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using TestCluster cluster = await StartAsync();
        await using BrokerClient client = await cluster.ConnectAsync(token);
        TestQueue dead = await TestQueue.CreateAsync(cluster, "dead", "max.message.bytes=1000");
        TestQueue queue = await TestQueue.CreateAsync(
            cluster, "jobs", "errors.deadletterqueue.topic.name=dead", "max.message.bytes=100000");
        using ShareWorker worker = await queue.JoinAsync(), reader = await dead.JoinAsync();

        // Twice these sizes exceed max.message.bytes, the largest batch and the decompression buffer.
        string[] values = ["first", new('x', 200_000), new('y', 3 << 19), new('z', 3 << 20), "last"];
        foreach (CompressionType codec in (CompressionType[])[CompressionType.Gzip, CompressionType.Lz4])
        {
            await queue.ProduceAsync(codec, [.. values.Select(value => $"{value} a=b broker-ttl-ms=3600000")]);
            long first = (await worker.ReceiveAsync(5))[0].Offset;
            await worker.AcknowledgeAsync(first, first + 4, AcknowledgeType.Reject);
            var letters = await reader.ReceiveAsync(5);
            Assert.Equal(values, letters.Select(letter => letter.Value));
            Assert.All(letters, letter => Assert.Equal(
                ("b", "3600000", "rejected"),
                (letter.Headers["a"], letter.Headers["broker-dlq-original-broker-ttl-ms"],
                    letter.Headers["broker-dlq-reason"])));

            Assert.Equal(5, (await client.Queues.RedriveAsync("jobs", token: token)).Redriven);
            var jobs = await worker.ReceiveAsync(5);
            Assert.Equal(values, jobs.Select(job => job.Value));
            Assert.All(jobs, job => Assert.Equal(["a"], job.Headers.Keys));
            await worker.AcknowledgeAsync(jobs[0].Offset, jobs[^1].Offset, AcknowledgeType.Accept);
        }
    }

    [Fact(Timeout = 120_000)]
    public async Task A_job_of_exactly_the_largest_size_is_redriven_until_the_limit_is_lowered()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        string value = Noise(30_000);
        using var batch = new RecordBatchBuilder();
        batch.Append(0, Encoding.UTF8.GetBytes(value), Encoding.UTF8.GetBytes(value));

        await using TestCluster cluster = await StartAsync();
        await using BrokerClient client = await cluster.ConnectAsync(token);
        TestQueue dead = await TestQueue.CreateAsync(cluster, "dead", "max.message.bytes=1000");
        TestQueue queue = await TestQueue.CreateAsync(
            cluster, "jobs", "errors.deadletterqueue.topic.name=dead", $"max.message.bytes={batch.SizeInBytes}");
        using ShareWorker worker = await queue.JoinAsync(), reader = await dead.JoinAsync();
        await queue.ProduceAsync(CompressionType.None, value);
        await RejectAsync();
        Assert.Equal(1, (await client.Queues.RedriveAsync("jobs", token: token)).Redriven);
        await RejectAsync();

        await client.Admin.AlterTopicConfigsAsync(
            "jobs", new Dictionary<string, string?> { ["max.message.bytes"] = "1000" }, [], token);
        var refusal =
            await Assert.ThrowsAsync<RequestException>(() => client.Queues.RedriveAsync("jobs", token: token));
        Assert.Equal(ErrorCode.MessageTooLarge, refusal.Code);

        async Task RejectAsync()
        {
            var job = Assert.Single(await worker.ReceiveAsync(1));
            await worker.AcknowledgeAsync(job.Offset, job.Offset, AcknowledgeType.Reject);
            Assert.Equal((value, value), (job.Value, Assert.Single(await reader.ReceiveAsync(1)).Value));
        }
    }

    [Fact(Timeout = 120_000)]
    public async Task A_job_that_a_larger_heap_has_accepted_keeps_its_body()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        long heap = 1L << 30;
        await using TestCluster cluster = await StartAsync(() => heap);
        TestQueue dead = await TestQueue.CreateAsync(cluster, "dead");
        TestQueue queue = await TestQueue.CreateAsync(
            cluster, "jobs", "errors.deadletterqueue.topic.name=dead", "max.message.bytes=8000000");
        string value = Noise(1_500_000);
        await queue.ProduceAsync(CompressionType.None, value);
        heap = HeapBytes;
        await cluster[1].RestartAsync(token);

        using ShareWorker worker = await queue.JoinAsync(), reader = await dead.JoinAsync();
        await worker.ReceiveAsync(1);
        await worker.AcknowledgeAsync(0, 0, AcknowledgeType.Reject);
        Assert.Equal(value, Assert.Single(await reader.ReceiveAsync(1)).Value);
    }

    [Fact]
    public void A_record_that_gzip_cannot_fit_is_compressed_with_zstd_that_a_small_heap_accepts()
    {
        byte[] block = new byte[100_000];
        new Random(1).NextBytes(block);
        using var builder = new RecordBatchBuilder();
        builder.Append(0, null, [.. Enumerable.Repeat(block, 60).SelectMany(bytes => bytes)], [new("a", null)]);
        var record = new LargeRecord(builder.Build(), 0, 4 << 20);

        Assert.Null(record.ToBatch(7, name => name, [], 50_000));
        byte[] batch = record.ToBatch(7, name => name + "2", [new("b", [1])], 500_000)!;
        BatchVerdict verdict = RecordBatchValidator.Validate(
            batch, new BatchRules(500_000, OpenCompressed: true) { MaxBufferBytes = 2 << 20 });
        Assert.Equal((null, CompressionType.Zstd), (verdict.Message, verdict.Header.Attributes.Compression));
        Assert.Equal(["a2", "b"], new LargeRecord(batch, 0, 4 << 20).Headers.Select(header => header.Key));
    }

    private static string Noise(int bytes)
    {
        byte[] noise = new byte[bytes];
        new Random(1).NextBytes(noise);
        return Convert.ToBase64String(noise);
    }

    private static Task<TestCluster> StartAsync(Func<long>? heap = null) => TestCluster.StartAsync(
        new TestClusterOptions
        {
            Brokers = 1,
            ConfigureEnvironment = (_, environment) =>
                environment with { Limits = new(heap?.Invoke() ?? HeapBytes, 4096) },
        },
        Token);
}
