using Broker.Protocol;
using Broker.Protocol.Messages;
using Xunit;
using static Broker.Server.Queues.State.AcknowledgeType;

namespace Broker.Server.Tests.Queues;

/// <summary>Sole consumers, stalls and claims over the wire, as stock clients and faulty ones see them.</summary>
[Trait("Tier", "Default")]
public sealed class StockStandbyTests(ShareFetchTests.OneBroker broker) : IClassFixture<ShareFetchTests.OneBroker>
{
    [Fact]
    public async Task A_waiting_standby_takes_over_when_the_active_consumer_disconnects()
    {
        TestQueue queue = await CreateAsync("single", "share.single.active.consumer.enable=true");
        await queue.ProduceAsync(3);
        using ShareWorker active = await queue.JoinAsync(), standby = await queue.JoinAsync();
        await active.ReceiveAsync(1);
        Assert.Empty((await standby.FetchAsync()).AcquiredRecords);

        var waiting = standby.ReceiveAsync(3);
        active.Dispose();

        Assert.Equal([("v0", 2), ("v1", 1), ("v2", 1)], (await waiting).Select(each => (each.Value, each.Count)));
    }

    [Fact]
    public async Task A_stock_consumer_is_refused_beside_an_exclusive_one()
    {
        TestQueue queue = await CreateAsync("exclusive");
        await queue.ProduceAsync(2);
        using ShareWorker exclusive = await queue.JoinAsync(), stock = await queue.JoinAsync();
        ShareFetchRequest request = exclusive.NextFetch(1, int.MaxValue);
        (request.IsExclusive, request.ShareAcquireMode) = (true, 1);
        Assert.Single((await exclusive.Connection.AskAsync(request, 2)).Responses[0].Partitions[0].AcquiredRecords);

        ShareFetchResponse.PartitionData refused = await stock.FetchAsync();

        Assert.Equal((ErrorCode.GroupMaxSizeReached, 0), (refused.ErrorCode, refused.AcquiredRecords.Count));
        Assert.Contains("exclusive consumer", refused.ErrorMessage, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_claim_ends_the_locks_that_it_omits_and_an_invalid_one_changes_nothing()
    {
        TestQueue queue = await CreateAsync("claims");
        await queue.ProduceAsync(5);
        using ShareWorker worker = await queue.JoinAsync(), other = await queue.JoinAsync();
        await worker.ReceiveAsync(4);
        Assert.Equal(ErrorCode.InvalidRequest, (await ClaimAsync(2, 1)).ErrorCode);
        worker.Epoch--;

        var kept = Assert.Single((await ClaimAsync(2, 9)).Responses[0].Partitions[0].KeptRecords);

        Assert.Equal((2, 3), (kept.FirstOffset, kept.LastOffset));
        Assert.Equal(["v0", "v1", "v4"], (await other.ReceiveAsync(3)).Select(each => each.Value));
        Assert.Equal(ErrorCode.None, await worker.AcknowledgeAsync(2, 3, Accept));

        Task<ShareFetchResponse> ClaimAsync(long first, long last)
        {
            ShareFetchRequest request = worker.NextFetch(maxRecords: 0);
            request.ClaimsLocks = true;
            ShareFetchRequest.HeldRange range = request.Topics[0].Partitions[0].HeldRecords.Add();
            (range.FirstOffset, range.LastOffset) = (first, last);
            return worker.Connection.AskAsync(request, 2);
        }
    }

    [Fact]
    public async Task A_consumer_cannot_renew_beyond_the_consumer_timeout()
    {
        TestQueue queue = await CreateAsync("renews", "share.consumer.timeout.ms=1000");
        await queue.ProduceAsync(1);
        using ShareWorker hung = await queue.JoinAsync(), other = await queue.JoinAsync();
        await hung.ReceiveAsync(1);

        for (int renewals = 0; await hung.AcknowledgeAsync(0, 0, Renew) == ErrorCode.None; renewals++)
        {
            Assert.InRange(renewals, 0, 200);
            await Task.Delay(50, TestContext.Current.CancellationToken);
        }

        Assert.Equal(2, (await other.ReceiveAsync(1))[0].Count);
    }

    private Task<TestQueue> CreateAsync(string name, params string[] configs) =>
        TestQueue.CreateAsync(broker.Cluster, name, configs);
}
