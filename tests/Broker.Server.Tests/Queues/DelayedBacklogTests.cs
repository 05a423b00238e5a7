using System.Globalization;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Testing;
using Xunit;

namespace Broker.Server.Tests.Queues;

[Trait("Tier", "Full")]
public sealed class DelayedBacklogTests
{
    private const int Count = 1_000_000;

    private static long Now => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    [Fact(Timeout = 300_000)]
    public async Task A_million_records_with_scattered_times_arrive_once_and_never_early()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, TestContext.Current.CancellationToken);
        TestQueue queue = await TestQueue.CreateAsync(cluster, "timers");
        long start = Now + 8_000, late = 0;
        foreach (int[] batch in Enumerable.Range(0, Count).Chunk(2_000))
            await queue.ProduceAsync(default, [.. batch.Select(i => $"v broker-deliver-at={DueOf(i)}")]);

        using ShareWorker worker = await queue.JoinAsync();
        bool[] seen = new bool[Count];
        ShareFetchRequest request = worker.NextFetch(2_000, 500);
        for (int left = Count; left > 0;)
        {
            var data = (await worker.Connection.AskAsync(request, 2)).Responses[0].Partitions[0];
            Assert.Equal((ErrorCode.None, ErrorCode.None), (data.ErrorCode, data.AcknowledgeErrorCode));
            request = worker.NextFetch(2_000, 500);
            foreach (ShareFetchResponse.AcquiredRange range in data.AcquiredRecords)
            {
                request.Topics[0].Partitions[0].AcknowledgementBatches.Add(
                    new() { FirstOffset = range.FirstOffset, LastOffset = range.LastOffset, AcknowledgeTypes = { 1 } });
                for (long offset = range.FirstOffset; offset <= range.LastOffset; offset++, left--)
                {
                    Assert.False(seen[offset] || Now < DueOf(offset));
                    (seen[offset], late) = (true, Math.Max(late, Now - DueOf(offset)));
                }
            }
        }

        TestContext.Current.TestOutputHelper!.WriteLine(
            string.Create(CultureInfo.InvariantCulture, $"At most {late} ms late."));

        long DueOf(long offset) => start + (offset * 7_919 % Count / 100);
    }
}
